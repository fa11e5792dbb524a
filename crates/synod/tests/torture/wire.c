// wire MS: creates the network device `wire`, and returns each packet that is routed into it after MS milliseconds.
// The kernel's netem would do the same, but many kernels lack it.
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#define PACKETS 32768
static struct { long due; long length; char bytes[1504]; } queue[PACKETS];

static long now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int main(int count, char **words) {
    struct ifreq device = {.ifr_name = "wire", .ifr_flags = IFF_TUN | IFF_NO_PI};
    struct pollfd ends[2] = {{open("/dev/net/tun", O_RDWR), POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}};
    if (count != 2 || ioctl(ends[0].fd, TUNSETIFF, &device) < 0) return perror("/dev/net/tun"), 1;
    puts("ready");
    fflush(stdout);
    // It ends with its standard input.
    for (long first = 0, next = 0; ends[1].revents == 0;) {
        long wait = first == next ? -1 : queue[first % PACKETS].due - now_ms();
        if (first != next && (wait <= 0 || next - first == PACKETS)) {
            if (write(ends[0].fd, queue[first % PACKETS].bytes, queue[first % PACKETS].length) < 0) perror("wire");
            first++;
        } else if (poll(ends, 2, (int)wait) > 0 && ends[0].revents & POLLIN) {
            queue[next % PACKETS].length = read(ends[0].fd, queue[next % PACKETS].bytes, sizeof queue[0].bytes);
            queue[next++ % PACKETS].due = now_ms() + atol(words[1]);
        }
    }
}

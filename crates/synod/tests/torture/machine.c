// Preloaded into a node. The file CLOCK_OFFSET moves its system clock by seconds; the file FLUSH_MS delays its flushes.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// The number in the file that this variable names, or zero.
static long setting(const char *variable) {
    const char *path = getenv(variable);
    char text[32] = {0};
    int file = path == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) return 0;
    long number = read(file, text, sizeof text - 1) > 0 ? atol(text) : 0;
    close(file);
    return number;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    int result = (int)syscall(SYS_clock_gettime, clock, now);
    if (result == 0 && clock == CLOCK_REALTIME) now->tv_sec += setting("CLOCK_OFFSET");
    return result;
}

// The file is read again and again, so that a flush that hangs can be released.
static int flush(long call, int file) {
    for (long waited = 0; waited < setting("FLUSH_MS"); waited += 10) usleep(10000);
    return (int)syscall(call, file);
}

int fsync(int file) { return flush(SYS_fsync, file); }
int fdatasync(int file) { return flush(SYS_fdatasync, file); }

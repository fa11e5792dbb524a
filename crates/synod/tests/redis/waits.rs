//! Commands that block, and keys that expire: the same stories with Synod and with Redis.

use crate::common::until;
use crate::servers::Server;

fn on_both(story: fn(&Server)) {
    story(&Server::redis());
    story(&Server::synod(&[]));
    story(&Server::synod(&["--io-threads"]));
}

#[test]
fn blocked_clients_are_served_in_order_and_one_that_left_gets_nothing() {
    on_both(|server| {
        let lines = ["BLPOP other jobs 0", "BLPOP jobs 0", "BLMOVE jobs moved LEFT LEFT 0", "BRPOP moved 0"];
        let mut count = 0;
        let [mut first, gone, mut mover, mut last] = lines.map(|line| {
            let mut client = server.client();
            client.send(line);
            count += 1;
            server.blocked(count);
            client
        });
        drop(gone);
        server.blocked(3);
        let mut pusher = server.client();
        pusher.expect(&[
            ("MULTI", "+OK"),
            ("RPUSH jobs x", "+QUEUED"),
            ("DEL jobs", "+QUEUED"),
            ("EXEC", "*[:1, :1]"),
            ("RPUSH jobs a b c", ":3"),
        ]);
        assert_eq!([first.next(), mover.next(), last.next()], ["*[$jobs, $a]", "$b", "*[$moved, $b]"]);
        pusher.expect(&[("LRANGE jobs 0 -1", "*[$c]"), ("BLMOVE none jobs LEFT LEFT 0.01", "*-1")]);
    });
}

#[test]
fn an_entry_wakes_every_reader_and_one_member_of_a_group() {
    on_both(|server| {
        let mut writer = server.client();
        writer.expect(&[("XADD s 1-0 f old", "$1-0"), ("XGROUP CREATE s g $", "+OK")]);
        let lines = [
            "XREAD BLOCK 0 STREAMS none s $ $",
            "XREADGROUP GROUP g ann BLOCK 0 STREAMS s >",
            "XREADGROUP GROUP g bo BLOCK 0 STREAMS s >",
        ];
        let mut count = 0;
        let [mut reader, mut ann, mut bo] = lines.map(|line| {
            let mut client = server.client();
            client.send(line);
            count += 1;
            server.blocked(count);
            client
        });
        writer.expect(&[("XADD s 2-0 f new", "$2-0")]);
        assert_eq!([reader.next(), ann.next()], ["*[*[$s, *[*[$2-0, *[$f, $new]]]]]"; 2]);
        writer.expect(&[("XPENDING s g", "*[:1, $2-0, $2-0, *[*[$ann, $1]]]"), ("XGROUP DESTROY s g", ":1")]);
        assert!(bo.next().starts_with("-NOGROUP"));
    });
}

#[test]
fn a_key_expires_in_an_idle_server_and_ends_a_watch() {
    on_both(|server| {
        let mut client = server.client();
        client.expect(&[
            ("SET long v PX 600000", "+OK"),
            ("MULTI", "+OK"),
            ("XADD s * f v", "+QUEUED"),
            ("EXEC", "*[$1"),
        ]);
        until("less time to live", || {
            (client.ask("PTTL long")[1..].parse::<u64>().unwrap() < 599_900).then_some(())
        });
        client.expect(&[("WATCH lock", "+OK")]);
        let mut other = server.client();
        other.expect(&[("SET lock one NX PX 20", "+OK")]);
        until("a free lock", || (other.ask("GET lock") == "$-1").then_some(()));
        client.expect(&[("MULTI", "+OK"), ("EXEC", "*-1"), ("SET lock two NX", "+OK")]);
    });
}

#[test]
fn a_blocked_client_is_served_within_a_pipeline_and_from_the_key_that_changed() {
    on_both(|server| {
        let [mut waiter, mut gone, mut writer] = [(); 3].map(|()| server.client());
        waiter.send("BLPOP text jobs 0");
        server.blocked(1);
        writer.write(b"SET text 1\r\nRPUSH jobs x\r\nLPOP jobs\r\n");
        assert_eq!([(); 3].map(|()| writer.next()), ["+OK", ":1", "$-1"]);
        assert_eq!(waiter.next(), "*[$jobs, $x]");

        // Its end is noticed also behind much input.
        gone.send("BLPOP jobs 0");
        server.blocked(1);
        gone.send(&format!("SET text {}", "x".repeat(200_000)));
        drop(gone);
        server.blocked(0);
        writer.expect(&[("RPUSH jobs y", ":1"), ("LLEN jobs", ":1")]);
    });
}

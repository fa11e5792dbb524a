#!/bin/sh
# Stores a council of the `synod` on the path as VERSION.tar.gz, next to this file. Run it once for each release:
#
#     PATH=$PWD/target/debug:$PATH unshare --map-root-user --net --pid --fork --mount-proc crates/synod/tests/council/released/record.sh
#
# The archive has the data directory of each machine, with keys that are only for this test.
# `receipts/MACHINE-INDEX` are saved receipts, and `answers` has lines of queries, each followed by its reply.
set -eu
archive=$(cd "$(dirname "$0")" && pwd)/$(synod --version | cut -d ' ' -f 2).tar.gz
test ! -e "$archive" || { echo "$archive exists; the council of a release is never recorded again" >&2; exit 1; }
ip link set lo up
HOME=$(mktemp -d) && trap 'rm -rf "$HOME"' EXIT && cd && mkdir receipts
owners="ada bo cy dan"

on() (data=$HOME/$1 && shift && exec env -i PATH="$PATH" HOME="$HOME" SYNOD_DATA="$data" synod "$@")
field() { sed -n "s/.*\"$1\":\"\{0,1\}\([^\",}]*\).*/\1/p" | grep .; }
start() {
    on "$1" "$2" --http 127.0.0.1:0 > "$1.log" 2>&1 &
    until grep -qs 'ready at' "$1.log"; do kill -0 $! && sleep 0.1 || exit 1; done
}
# Sends a command, which may be refused, and saves its receipt.
send() {
    on "$@" --json > reply 2>&1 || test $? = 1
    index=$(field index < reply)
    on "$1" council receipt "$index" > "receipts/$1-$index"
}
decide() {
    motion=$(on ada council propose "$@" --json | field motion)
    on cy council sign --yes "$(on bo council sign --yes "$motion" --json | field motion)"
}
work() { on "$1" work orders --drain --raw --as "$1/clerk" -- sh -ec "$2"; }

port=7173
for name in $owners; do
    on "$name" council init "$name" --address "127.0.0.1:$port" --json | field card > "$name.card"
    port=$((port + 1))
done
for name in $owners; do
    on "$name" council join $(cat ./*.card | grep -vxFf "$name.card")
    start "$name" serve
done
card=$(on heron council init ada/heron --json | field card)
on heron council join "$(on ada council admit "$card" --json | field invitation)"
start heron proxy

decide command space.set '{"name":"task_keep_ms","value":315360000000}'
decide issue credits ada 1000
send ada ledger transfer credits bo 300 --memo bolts
send bo ledger transfer credits ada/heron 50
send heron ledger transfer credits dan 20
send dan ledger transfer credits cy 21
send cy kv put cy/plan nuts

# The first task dies in its second step, and ends after a retry. The second is cancelled while it waits, and the third goes on waiting.
steps='synod step plan --usage "{\"cost\":1000}" -- echo planned; synod step ship -- test -e mended'
send ada queue push orders bolts --attempts-max 1 && retried=$(field task < reply)
work bo "$steps"
touch mended
send ada queue retry "$retried"
work cy "$steps"
send bo queue push orders nuts && cancelled=$(field task < reply)
send heron queue push orders screws && waiting=$(field task < reply)
work dan "$steps; synod step delivered --receive"
send bo queue cancel "$cancelled"

for query in 'ledger show credits' 'ledger history credits bo' 'kv get cy/plan' \
    "queue show $retried" "queue show $cancelled" "queue show $waiting" "queue steps $retried" "queue steps $waiting"; do
    echo "$query" && on bo $query --json
done > answers

for name in heron $owners; do on "$name" stop; done
wait
tar -c --owner=0 --group=0 --numeric-owner --exclude='spare-*' --exclude=ballast $owners heron receipts answers > packed
if grep -qF "$HOME" packed; then echo "the archive would name $HOME" >&2 && exit 1; fi
gzip -9n < packed > "$archive"

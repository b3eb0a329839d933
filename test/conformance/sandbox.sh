#!/usr/bin/env bash
# sandbox.sh MEMBERS COMMAND… is the first process of a sandbox. When it ends, the kernel kills all others.
# It starts a cluster on port 2379 for tests that do not start their own. python-etcd3 expects these names.
set -eu
members=$1 cluster=''
shift
ip link set lo up

for ((i = 0; i < members; i++)); do cluster+=,pifpaf$i=http://127.0.0.1:$((2380 + 2 * i)); done
for ((i = 0; i < members; i++)); do
  client=http://127.0.0.1:$((2379 + 2 * i)) peer=http://127.0.0.1:$((2380 + 2 * i))
  etcd --name "pifpaf$i" --data-dir "$TMPDIR/member-$i" --initial-cluster "${cluster#,}" \
    --listen-client-urls "$client" --advertise-client-urls "$client" \
    --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" >"$TMPDIR/member-$i.log" 2>&1 &
done
((members == 0)) || trap 'tail -v -n 200 "$TMPDIR"/member-*.log; jobs -rp | xargs -r kill; wait' EXIT
for ((i = 0; i < members; i++)); do
  until grep -qs 'ready to serve client requests' "$TMPDIR/member-$i.log"; do
    ((SECONDS < 60)) || exit 1
    sleep 0.1
  done
done

"$@"

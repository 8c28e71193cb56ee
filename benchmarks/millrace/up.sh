#!/bin/bash
# Starts NODES (default 3) brokers with Millrace's defaults, as processes of their own: node i, broker id i, on client port 17070+i.
# env: KEEP=1 keep old data   KAFKA=1 serve Kafka's clients too, on port 17570+i   AMQP=1 serve RabbitMQ's clients, on port 17670+i   TLS=1 with certificates, made in $MR_BENCH_HOME/certs   ONLY=i start node i again   NOWAIT=1 do not wait for the ports   CLUSTER=n a further cluster, whose ports are 10n higher   DIST=name the installation in $MR_BENCH_HOME/dist
HERE="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
MR_BENCH_HOME="${MR_BENCH_HOME:-${TMPDIR:-/tmp}/mrbench}"
NODES="${NODES:-3}"
NAME="millrace${CLUSTER:-}" SHIFT=$((10 * ${CLUSTER:-0}))
RUN="$MR_BENCH_HOME/run/$NAME"; DATA="$MR_BENCH_HOME/data/$NAME"; LOGS="$MR_BENCH_HOME/logs/$NAME"
mkdir -p "$RUN" "$LOGS"
# More than one form a cluster; the ports between brokers of node i are 17270+i (joining), 17370+i (Raft) and 17470+i (payload).
JOIN=()
if [ "$NODES" -gt 1 ]; then
  SEEDS=""
  for i in $(seq 1 "$NODES"); do SEEDS="${SEEDS:+$SEEDS,}127.0.0.1:$((17270 + SHIFT + i))"; done
  JOIN=(--set "cluster.seeds=$SEEDS")
fi
if [ -z "${ONLY:-}" ]; then
  "$HERE/down.sh"
  [ "${KEEP:-}" = 1 ] || rm -rf "$DATA"
fi
mkdir -p "$DATA"
# Empty seeds wait for the marker of `cluster init`. It is written directly, because earlier releases lack the command.
if [ "$NODES" -gt 1 ] && ! compgen -G "$DATA/node*/shards" > /dev/null; then
  mkdir -p "$DATA/node1" && touch "$DATA/node1/cluster.init"
fi
CERTS="$MR_BENCH_HOME/certs"
if [ "${TLS:-}" = 1 ] && [ ! -d "$CERTS" ]; then
  "$MR_BENCH_HOME/dist/millrace/millrace" cert create --out "$CERTS" --brokers "$(seq -s, -f '%g=127.0.0.1' "$NODES")" 2> /dev/null
fi
for i in ${ONLY:-$(seq 1 "$NODES")}; do
  NODE=()
  if [ "${TLS:-}" = 1 ]; then
    NODE+=(--set tls.certificate="$CERTS/$i/broker.pem" --set tls.key="$CERTS/$i/broker.key" --set tls.authorities="$CERTS/$i/ca.pem")
  fi
  [ "${KAFKA:-}" != 1 ] || NODE+=(--kafka-port $((17570 + SHIFT + i)))
  [ "${AMQP:-}" != 1 ] || NODE+=(--amqp-port $((17670 + SHIFT + i)))
  if [ "$NODES" -gt 1 ]; then
    NODE+=("${JOIN[@]}" --set cluster.broker-id="$i" --set cluster.port=$((17270 + SHIFT + i))
      --set cluster.raft-port=$((17370 + SHIFT + i)) --set cluster.payload-port=$((17470 + SHIFT + i)))
  fi
  "$MR_BENCH_HOME/dist/${DIST:-millrace}/millrace" broker --data "$DATA/node$i" --port $((17070 + SHIFT + i)) --http-port $((17170 + SHIFT + i)) "${NODE[@]}" \
    > "$LOGS/node$i.log" 2>&1 < /dev/null &
  echo $! > "$RUN/node$i.pid"
done
disown -a
[ "${NOWAIT:-}" = 1 ] && exit 0
LAST=17070 # the port that a broker opens last
[ "${AMQP:-}" != 1 ] || LAST=17670
for i in ${ONLY:-$(seq 1 "$NODES")}; do
  for _ in $(seq 1 600); do
    (exec 3<>"/dev/tcp/127.0.0.1/$((LAST + SHIFT + i))") 2>/dev/null && continue 2
    kill -0 "$(cat "$RUN/node$i.pid")" 2>/dev/null || break
    sleep 0.1
  done
  tail -20 "$LOGS/node$i.log" >&2
  exit 1
done

#!/usr/bin/env bash
# Starts a new RabbitMQ cluster of three nodes on loopback. Node i has the AMQP port 15680+i. Needs the package rabbitmq-server:
# that of Debian, or that of conda-forge in the environment MR_BENCH_RABBITMQ.
# shellcheck source=../common.sh
. "$(dirname "$0")/../common.sh"
server=/usr/lib/rabbitmq/bin/rabbitmq-server
if [ -n "${MR_BENCH_RABBITMQ:-}" ]; then
    prefix="$(realpath "$MR_BENCH_RABBITMQ")"
    server="$prefix/lib/rabbitmq/sbin/rabbitmq-server" PATH="$prefix/bin:$PATH"
fi
[ -x "$server" ] || { echo "$server does not exist. Install the package rabbitmq-server." >&2; exit 1; }
run="$MR_BENCH_HOME/run/rabbitmq" data="$MR_BENCH_HOME/data/rabbitmq" logs="$MR_BENCH_HOME/logs/rabbitmq"
kill_nodes rabbitmq
rm -rf "$data"
mkdir -p "$run" "$data" "$logs"

# The cluster has its own cookie and its own port mapper, so it does not meet an installed RabbitMQ.
export HOME="$data" ERL_EPMD_ADDRESS=127.0.0.1 ERL_EPMD_PORT=14369 RABBITMQ_CONF_ENV_FILE=/dev/null
(umask 377 && echo "BENCHMARK$RANDOM$RANDOM" >"$HOME/.erlang.cookie")
epmd </dev/null >/dev/null 2>&1 &
echo $! >"$run/epmd.pid"
await_port "$ERL_EPMD_PORT" /dev/null
echo "[]." >"$data/plugins"

for i in 1 2 3; do
    cat >"$data/node$i.conf" <<END
listeners.tcp.1 = 127.0.0.1:$((15680 + i))
vm_memory_high_watermark.absolute = 4GB
cluster_formation.peer_discovery_backend = classic_config
cluster_formation.classic_config.nodes.1 = r1@localhost
cluster_formation.classic_config.nodes.2 = r2@localhost
cluster_formation.classic_config.nodes.3 = r3@localhost
queue_leader_locator = balanced
log.console = true
log.file = false
END
    RABBITMQ_NODENAME="r$i@localhost" RABBITMQ_NODE_PORT=$((15680 + i)) RABBITMQ_DIST_PORT=$((25680 + i)) \
        RABBITMQ_MNESIA_BASE="$data/node$i" RABBITMQ_LOG_BASE="$logs" RABBITMQ_PID_FILE="$run/node$i.pid" \
        RABBITMQ_CONFIG_FILE="$data/node$i.conf" RABBITMQ_ENABLED_PLUGINS_FILE="$data/plugins" \
        RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="-kernel inet_dist_use_interface {127,0,0,1}" \
        "$server" >"$logs/node$i.log" 2>&1 </dev/null &
done
# A node of RabbitMQ 4 waits for its peers before it opens its port.
for i in 1 2 3; do
    await_port $((15680 + i)) "$logs/node$i.log"
done

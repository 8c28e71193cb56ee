# shellcheck shell=bash
# The points of amqp.sh about frameworks and tools for RabbitMQ. amqp.sh sources it.

NESTJS=integration-tests/outside/nestjs
SPRING=integration-tests/outside/spring-amqp
CLUSTER=()

install_frameworks() {
  [ -d $NESTJS/node_modules ] || npm --prefix $NESTJS ci --ignore-scripts --no-audit --no-fund --silent
  [ -d $SPRING/lib ] || ./mvnw -q -B -f $SPRING dependency:copy-dependencies
}

amqp_port() { echo $((5671 + $1)); }        # BROKER
management_port() { echo $((15671 + $1)); } # BROKER

# Each program takes the broker of its client, the broker of its server, and a variant.
nestjs() {
  timeout 120 node $NESTJS/orders.js "$3" "$(amqp_port "$1")" "$(amqp_port "$2")"
}

java_requests() {
  timeout 120 java -Xmx256m -XX:TieredStopAtLevel=1 -cp "$SPRING/lib/*" $SPRING/Requests.java "$3" "$(amqp_port "$1")" "$(amqp_port "$2")"
}

celery_priorities() {
  AMQP_URL="amqp://127.0.0.1:$(amqp_port "$1")//" PYTHONDONTWRITEBYTECODE=1 timeout 180 /usr/bin/python3 integration-tests/clients/amqp/priorities.py
}

admin_step() {
  timeout 120 /usr/bin/python3 integration-tests/clients/amqp/admin.py "$3" "$(management_port "$1")"
}

check_program() { # TEXT COMMAND...: prints the verdict, and the output of a command that fails
  local text=$1 status=0
  shift
  "$@" > "$OUT/program.txt" 2>&1 || { status=$?; tail -n 30 "$OUT/program.txt" | sed 's/^/    /'; }
  verdict $status "$text"
}

frameworks() { # CLIENT_BROKER SERVER_BROKER
  local step
  check_program "NestJS: emit" nestjs "$@" emit
  check_program "NestJS: send" nestjs "$@" send
  check_program "Spring's AsyncRabbitTemplate" java_requests "$@" AsyncRabbitTemplate
  check_program "the Java client's RpcClient" java_requests "$@" RpcClient
  if /usr/bin/python3 -c 'import celery' 2> /dev/null; then
    check_program "Celery on three queues with priorities" celery_priorities "$@"
  else
    echo "  left out: Debian's celery is not installed"
  fi
  if command -v rabbitmqadmin > /dev/null; then
    for step in declare list get export; do
      check_program "rabbitmqadmin: $step" admin_step "$@" $step
    done
    check_program "rabbitmqadmin: import of a file that RabbitMQ exported" admin_step "$@" import
  else
    echo "  left out: rabbitmqadmin, from Debian's rabbitmq-server, is not installed"
  fi
}

start_cluster() {
  local id deadline=$((SECONDS + 180))
  for id in 1 2 3; do
    MILLRACE_NO_BUILD=1 MILLRACE_HEAP=512m ./millrace broker --data "$OUT/data-$id" --ready-file "$OUT/ready-$id" \
      --port "77${id}0" --http-port 0 --amqp-port "$(amqp_port $id)" --management-port "$(management_port $id)" \
      --set cluster.broker-id=$id --set cluster.seeds=127.0.0.1:7712,127.0.0.1:7722,127.0.0.1:7732 \
      --set "cluster.port=77${id}2" --set "cluster.raft-port=77${id}3" --set "cluster.payload-port=77${id}4" \
      > "$OUT/broker-$id.txt" 2>&1 &
    CLUSTER[id]=$!
  done
  for id in 1 2 3; do
    until [ -f "$OUT/ready-$id" ]; do
      if ! kill -0 "${CLUSTER[id]}" 2> /dev/null || [ $SECONDS -gt $deadline ]; then
        tail -n 5 "$OUT"/broker-?.txt
        return 1
      fi
      sleep 0.2
    done
  done
}

stop_cluster() {
  [ ${#CLUSTER[@]} -gt 0 ] || return 0
  kill "${CLUSTER[@]}"
  wait "${CLUSTER[@]}"
  CLUSTER=()
}

#!/bin/bash
# Shows that RabbitMQ's clients work unchanged. Needs Debian's python3-pika, and the ports 5672 to 5674, 15672 to 15674
# and 7710 to 7734. Downloads NestJS and Spring AMQP for points 7 and 8.
#
#   integration-tests/show/amqp.sh           with the tests of RabbitMQ's Go client, where Debian's
#                                            golang-github-rabbitmq-amqp091-go-dev and golang-go are installed,
#                                            with Celery, where Debian's celery is, and with Bunny, where Debian's
#                                            ruby-bunny is
#   integration-tests/show/amqp.sh --only 1  one point; several with commas
#   CELERY=PYTHON integration-tests/show/amqp.sh  with a Python that has Celery 5.5 or newer, which Debian does not have:
#                                                 python3 -m venv V && V/bin/pip install celery; CELERY=V/bin/python
#
# Ends with exit code 0 only where every point held.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

ONLY=""
while [ $# -gt 0 ]; do
  case "$1" in
    --only) ONLY=",${2:?--only needs numbers},"; shift ;;
    *) sed -n '2,13p' "$0"; exit 2 ;;
  esac
  shift
done

. integration-tests/show/common.sh
. integration-tests/show/amqp-frameworks.sh
BROKER=""
end() { # stops the broker, or shows why it has ended
  if [ -n "$BROKER" ] && ! kill "$BROKER" 2> /dev/null; then
    wait "$BROKER"
    echo "The broker had ended with exit code $?. The end of its log:"
    tail -n 40 "$OUT/broker.txt"
  fi
  stop_cluster
  wait
  rm -rf "$OUT"
}
trap end EXIT

begin() { # a broker with default settings
  ./millrace broker --data "$OUT/data" --port 0 --http-port 0 --amqp-port 5672 --management-port 15672 --ready-file "$OUT/ready" > "$OUT/broker.txt" 2>&1 &
  BROKER=$!
  until [ -f "$OUT/ready" ]; do
    kill -0 "$BROKER" 2>/dev/null || { tail -5 "$OUT/broker.txt"; BROKER=""; verdict 1 "the broker starts"; exit 1; }
    sleep 0.2
  done
}

folder=integration-tests/clients/amqp
if wanted 5; then
  [ -d $folder/node_modules ] || npm --prefix $folder ci --ignore-scripts --no-audit --no-fund --silent
fi
if wanted 7 || wanted 8; then install_frameworks; fi

begin

if wanted 1; then
  title "1. A program for RabbitMQ and its worker: a durable queue, persistent messages, one at a time"
  /usr/bin/python3 integration-tests/clients/amqp/send.py 1000
  status=$?
  started=$SECONDS
  : > "$OUT/done.txt"
  timeout 120 /usr/bin/python3 integration-tests/clients/amqp/worker.py > "$OUT/done.txt" &
  worker=$!
  while [ "$(wc -l < "$OUT/done.txt")" -lt 1000 ] && kill -0 $worker 2>/dev/null; do sleep 0.2; done
  printf '  %s of 1,000 tasks done in %s s\n' "$(sort -u "$OUT/done.txt" | wc -l)" $((SECONDS - started))
  kill $worker 2>/dev/null
  [ "$(sort -u "$OUT/done.txt" | wc -l)" = 1000 ] || status=1
  verdict $status "send.py and worker.py"
fi

if wanted 2; then
  title "2. All tests of RabbitMQ's Go client"
  if [ -d /usr/share/gocode/src/github.com/rabbitmq/amqp091-go ] && command -v go > /dev/null; then
    # They wait 200 ms for a message, which is short on a busy machine: so they run up to twice.
    for _ in 1 2; do
      GO111MODULE=off GOPATH=/usr/share/gocode GOCACHE="$OUT/go" AMQP_URL=amqp://guest:guest@127.0.0.1:5672/ \
        go test -count=1 -v -tags integration github.com/rabbitmq/amqp091-go > "$OUT/go.txt" 2>&1
      status=$?
      [ $status != 0 ] || break
    done
    printf '  %s tests passed\n' "$(grep -c '^--- PASS' "$OUT/go.txt")"
    grep '^--- FAIL' "$OUT/go.txt"
    verdict $status "RabbitMQ's Go client"
  else
    echo "  left out: the client's Debian package or go is not installed"
  fi
fi

if wanted 3; then
  title "3. Exchanges, dead letters, retries, errors: the answers are those of RabbitMQ 3.10.8"
  /usr/bin/python3 integration-tests/clients/amqp/transcript.py 5672 > "$OUT/transcript.txt" 2>&1
  diff "$OUT/transcript.txt" integration-tests/clients/amqp/transcript.txt
  verdict $? "$(wc -l < integration-tests/clients/amqp/transcript.txt) equal lines"
fi

if wanted 4; then
  title "4. Celery: a ping, tasks at once and later, retries, a second queue"
  if /usr/bin/python3 -c 'import celery' 2> /dev/null; then
    export AMQP_URL=amqp://guest:guest@127.0.0.1:5672// PYTHONPATH=integration-tests/clients/amqp PYTHONDONTWRITEBYTECODE=1
    /usr/bin/python3 -m celery -A tasks worker -c 2 -Q celery,other > "$OUT/celery.txt" 2>&1 &
    worker=$!
    status=1
    for _ in 1 2 3 4 5; do
      /usr/bin/python3 -m celery -A tasks inspect -t 10 ping > "$OUT/ping.txt" 2>&1 && { status=0; break; }
    done
    verdict $status "celery inspect ping"
    /usr/bin/python3 integration-tests/clients/amqp/tasks.py > "$OUT/results.txt" 2>&1
    sed 's/^/  /' "$OUT/results.txt"
    [ "$(tr '\n' ' ' < "$OUT/results.txt")" = "at once 3 of another queue 7 retries 2 many 2450 after 5 seconds 4 True " ]
    verdict $? "Celery's tasks"
    kill "$worker"; wait "$worker" 2> /dev/null
  else
    echo "  left out: Debian's celery is not installed"
  fi
fi

if wanted 5; then
  title "5. Clients for Node and Ruby: confirms, returned messages, headers, priorities, expiration, 20 retries, as with RabbitMQ 3.10.8"
  node $folder/features.js 5672 > "$OUT/node.txt" 2>&1
  diff "$OUT/node.txt" $folder/features.txt
  verdict $? "amqplib for Node"
  if /usr/bin/ruby -rbunny -e '' 2> /dev/null; then
    /usr/bin/ruby $folder/features.rb 5672 > "$OUT/ruby.txt" 2>&1
    diff "$OUT/ruby.txt" $folder/features.txt
    verdict $? "Bunny for Ruby"
  else
    echo "  left out: Debian's ruby-bunny is not installed"
  fi
fi

if wanted 6; then
  title "6. Celery 5.5 or newer with quorum queues: a task waits 5 seconds in queues with times to live of up to four years"
  if [ -n "${CELERY:-}" ]; then
    export AMQP_URL=amqp://guest:guest@127.0.0.1:5672// PYTHONPATH=integration-tests/clients/amqp PYTHONDONTWRITEBYTECODE=1
    "$CELERY" -m celery -A quorum worker -c 1 > "$OUT/quorum.txt" 2>&1 &
    worker=$!
    "$CELERY" integration-tests/clients/amqp/quorum.py > "$OUT/waited.txt" 2>&1
    sed 's/^/  /' "$OUT/waited.txt"
    [ "$(tr '\n' ' ' < "$OUT/waited.txt")" = "at once 2 after 5 seconds 4 True " ]
    verdict $? "Celery's task with a countdown"
    kill "$worker"; wait "$worker" 2> /dev/null
  else
    echo "  left out: CELERY does not name a Python with Celery 5.5 or newer"
  fi
fi

if wanted 7; then
  title "7. Frameworks and tools with their defaults, on one broker"
  frameworks 1 1
fi

# The cluster needs the ports of this broker.
if [ -n "$BROKER" ] && kill "$BROKER" 2> /dev/null; then wait "$BROKER"; BROKER=""; fi

if wanted 8; then
  # Both rounds use the same queues. Whichever broker leads a queue, each client and server is at another one in a round.
  title "8. Frameworks and tools on three brokers"
  if start_cluster; then
    echo "  Clients at broker 1, their servers at broker 2"
    frameworks 1 2
    echo "  The same queues, with clients at broker 2 and their servers at broker 3"
    frameworks 2 3
  else
    verdict 1 "the cluster starts"
  fi
  stop_cluster
fi

title "Result"
verdict $FAILED "RabbitMQ's clients, unchanged"
exit $FAILED

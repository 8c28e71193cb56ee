#!/bin/bash
# Shows, with a figure for each point, that clients and tools of Apache Kafka work unchanged with three brokers. Needs what .ci/run installs.
#
#   integration-tests/show/kafka.sh                 every point, about ten minutes on two cores
#   integration-tests/show/kafka.sh --long          also the output of Kafka's tools, beside Apache Kafka 4.3.1
#   integration-tests/show/kafka.sh --only LIST     these points alone, such as 1,2
#
# Pauses are printed with their targets, not judged. Ends with exit code 0 only where every point held.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

LONG="" ONLY=""
while [ $# -gt 0 ]; do
  case "$1" in
    --long) LONG=1 ;;
    --only) ONLY=",${2:?},"; shift ;;
    *) sed -n '2,8p' "$0"; exit 2 ;;
  esac
  shift
done

. integration-tests/show/common.sh
. integration-tests/show/kafka-frameworks.sh

TOOLS="$PWD/integration-tests/outside/kafka"
[ -d "$TOOLS/lib" ] || ./mvnw -q -B -f "$TOOLS" dependency:copy-dependencies || exit 1

# One of Kafka's own tools, in its released version.
K() { java -Xmx512m -XX:TieredStopAtLevel=1 -cp "$TOOLS/lib/*" "$@"; }

export MILLRACE_BOOTSTRAP=127.0.0.1:7600,127.0.0.1:7610,127.0.0.1:7620 MILLRACE_HEAP="${MILLRACE_HEAP:-512m}"
B=127.0.0.1:7605,127.0.0.1:7615,127.0.0.1:7625

# Three brokers, with the data of an earlier start. LOCAL is the process that started them.
start_cluster() {
  ./millrace cluster local --nodes 3 --port 7600 --kafka --data "$OUT/local" > "$OUT/local.log" 2>&1 &
  LOCAL=$!
  for _ in $(seq 300); do
    grep -q bootstrap.servers "$OUT/local.log" && return
    kill -0 $LOCAL 2> /dev/null || break
    sleep 1
  done
  tail -20 "$OUT/local.log"
  exit 1
}

# Starts the brokers that a point has killed.
restart_cluster() { kill $LOCAL; wait $LOCAL; start_cluster; }

LOCAL=""
trap '[ -z "$LOCAL" ] || { kill $LOCAL 2> /dev/null; wait $LOCAL; }; rm -rf "$OUT"' EXIT
start_cluster

# The brokers of a list in JSON that kcat prints.
brokers() { kcat -b "$B" -L -J | /usr/bin/python3 -c 'import json, sys; print(len(json.load(sys.stdin)["brokers"]))'; }

codecs() {
  local codec wanted sum status=0
  wanted="$(seq 200000 | md5sum)"
  for codec in none gzip snappy lz4 zstd; do
    seq 200000 | kcat -b "$B" -P -t "codec-$codec" -z $codec -X enable.idempotence=true || status=1
    sum="$(kcat -b "$B" -C -t "codec-$codec" -e -q | sort -n | md5sum)"
    [ "$sum" = "$wanted" ] || { echo "  $codec: other records were read than written"; status=1; }
  done
  echo "  200,000 records with each of 5 codecs"
  return $status
}

both_ways() {
  local read
  printf 'ada:tea' | kcat -b "$B" -P -t both -p 0 -K: -H trace=42 || return 1
  ./millrace consume both --from start --format json 2> /dev/null | tee "$OUT/both.txt" | sed 's/^/  /'
  grep -q '"key":"ada","value":"tea","headers":\[{"key":"trace","value":"42"}\]' "$OUT/both.txt" || return 1
  echo bob:cake | ./millrace produce both --format lines --key-separator : -H trace=43 > "$OUT/produced.txt" 2>&1 || { cat "$OUT/produced.txt"; return 1; }
  read="$(kcat -b "$B" -C -t both -e -q -f '%T %k %s %h\n' | grep bob)"
  echo "  $read"
  [[ "$read" =~ ^[0-9]{13}\ bob\ cake\ trace=43$ ]]
}

tools() {
  local status=0
  K org.apache.kafka.tools.TopicCommand --bootstrap-server "$B" --create --topic tools --partitions 2 --replication-factor 3 --config retention.ms=3600000 > "$OUT/tools.txt" 2>&1 || status=1
  K org.apache.kafka.tools.TopicCommand --bootstrap-server "$B" --alter --topic tools --partitions 6 >> "$OUT/tools.txt" 2>&1 || status=1
  K kafka.admin.ConfigCommand --bootstrap-server "$B" --alter --entity-type topics --entity-name tools --add-config cleanup.policy=compact >> "$OUT/tools.txt" 2>&1 || status=1
  K org.apache.kafka.tools.TopicCommand --bootstrap-server "$B" --describe --topic tools > "$OUT/described.txt" 2>&1 || status=1
  grep PartitionCount "$OUT/described.txt" | sed 's/^/  /'
  grep -q 'PartitionCount: 6.*cleanup.policy=compact' "$OUT/described.txt" || status=1
  [ "$(K org.apache.kafka.tools.GetOffsetShell --bootstrap-server "$B" --topic tools --time -1 | wc -l)" = 6 ] || status=1
  [ $status = 0 ] || cat "$OUT/tools.txt"
  return $status
}

leader() { kcat -b "$B" -L -t "$1" | sed -n 's/.*partition 0, leader \([0-9]*\).*/\1/p'; }

# Kafka's VerifiableProducer says which records were acknowledged. It does not retry, so those in flight at the kill are reported as failed.
kill_leader() {
  local first pid
  K org.apache.kafka.tools.TopicCommand --bootstrap-server "$B" --create --topic verified --partitions 1 --replication-factor 3 > /dev/null 2>&1
  K org.apache.kafka.tools.VerifiableProducer --bootstrap-server "$B" --topic verified --throughput 2000 --max-messages 40000 > "$OUT/verified.txt" 2> /dev/null &
  local producer=$!
  until [ "$(grep -c producer_send_success "$OUT/verified.txt")" -gt 10000 ]; do
    kill -0 $producer 2> /dev/null || return 1
    sleep 0.2
  done
  first="$(leader verified)"
  pid="$(sed -n 's/.*"pid": *\([0-9]*\).*/\1/p' "$OUT/local/broker-$first/ready")"
  kill -9 "$pid" || return 1
  wait $producer
  kcat -b "$B" -C -t verified -e -q > "$OUT/read.txt" 2> /dev/null
  /usr/bin/python3 - "$OUT/verified.txt" "$OUT/read.txt" <<'PYTHON'
import collections, json, sys

events = [json.loads(line) for line in open(sys.argv[1])]
acknowledged = [event for event in events if event["name"] == "producer_send_success"]
times = [event["timestamp"] for event in acknowledged]
gap = max(after - before for before, after in zip(times, times[1:]))
read = [int(line) for line in open(sys.argv[2])]
counts = collections.Counter(read)
wrong = sum(counts[int(event["value"])] != 1 for event in acknowledged)
late = sum(after <= before for before, after in zip(read, read[1:]))
print(f"  {len(acknowledged)} acknowledged, {wrong} of them lost or doubled, {late} out of order, longest gap {gap} ms (target: 1000)")
sys.exit(0 if wrong == 0 and late == 0 and len(acknowledged) > 30000 else 1)
PYTHON
}

languages() {
  local status=0 folder=integration-tests/clients/kafka
  [ -d $folder/node_modules ] || npm --prefix $folder ci --ignore-scripts --no-audit --no-fund --silent
  /usr/bin/python3 $folder/confluent.py "$B" | sed 's/^/  /' || status=1
  /usr/bin/python3 $folder/kafka_python.py "$B" | sed 's/^/  /' || status=1
  node $folder/kafkajs.js "$B" | sed 's/^/  /' || status=1
  /usr/bin/python3 $folder/confluent_group.py "$B" | sed 's/^/  /' || status=1
  /usr/bin/python3 $folder/kafka_python_group.py "$B" | sed 's/^/  /' || status=1
  node $folder/kafkajs_group.js "$B" | sed 's/^/  /' || status=1
  return $status
}

# Two members of Kafka's VerifiableConsumer print each assignment and each commit.
kill_coordinator() {
  local consumers=() number coordinator pid killed
  K org.apache.kafka.tools.TopicCommand --bootstrap-server "$B" --create --topic shared --partitions 6 --replication-factor 3 > /dev/null 2>&1
  for number in 1 2; do
    # Not by K: a signal has to reach the JVM.
    java -Xmx256m -XX:TieredStopAtLevel=1 -cp "$TOOLS/lib/*" org.apache.kafka.tools.VerifiableConsumer --bootstrap-server "$B" \
      --topic shared --group-id readers --reset-policy earliest > "$OUT/consumer-$number.txt" 2> /dev/null &
    consumers+=($!)
  done
  for _ in $(seq 60); do
    [ "$(./millrace group describe readers 2> /dev/null | grep -c '  3  *[0-9]* ms ago$')" = 2 ] && break
    sleep 0.5
  done
  coordinator="$(K org.apache.kafka.tools.consumer.group.ConsumerGroupCommand --bootstrap-server "$B" --group readers --describe --state 2> /dev/null | sed -n 's/^readers .*(\([0-9]*\)).*/\1/p')"
  K org.apache.kafka.tools.VerifiableProducer --bootstrap-server "$B" --topic shared --throughput 500 --max-messages 15000 --repeating-keys 100 > "$OUT/shared.txt" 2> /dev/null &
  local producer=$!
  until [ "$(grep -c producer_send_success "$OUT/shared.txt")" -gt 5000 ]; do kill -0 $producer 2> /dev/null || return 1; sleep 0.2; done
  pid="$(sed -n 's/.*"pid": *\([0-9]*\).*/\1/p' "$OUT/local/broker-$coordinator/ready")"
  killed="$(date +%s%3N)"
  kill -9 "$pid" || return 1
  wait $producer
  for _ in $(seq 60); do
    ./millrace group describe readers > "$OUT/group.txt" 2> /dev/null
    grep -q 'lag 0 records' "$OUT/group.txt" && break
    sleep 0.5
  done
  grep -A 3 '^MEMBER' "$OUT/group.txt" | sed 's/^/  /'
  kill "${consumers[@]}"; wait "${consumers[@]}"
  grep -q 'lag 0 records' "$OUT/group.txt" || { echo "  The group did not commit the end of the topic."; return 1; }
  /usr/bin/python3 - "$killed" "$OUT/shared.txt" "$OUT"/consumer-?.txt <<'PYTHON'
import json, sys

killed = int(sys.argv[1])
acknowledged = sum("producer_send_success" in line for line in open(sys.argv[2]))
events = [json.loads(line) for name in sys.argv[3:] for line in open(name) if line.startswith("{")]
consumed = sum(event["count"] for event in events if event["name"] == "records_consumed")
commits = sorted(event["timestamp"] for event in events if event["name"] == "offsets_committed" and event["success"])
gap = max(after - before for before, after in zip(commits, commits[1:]) if killed - 1000 < before < killed + 10000)
joined = sum(event["name"] == "partitions_assigned" and event["timestamp"] > killed for event in events)
print(f"  {acknowledged} acknowledged, {consumed} consumed, {joined} new assignments after the kill, longest gap between commits {gap} ms (target: 1000)")
sys.exit(0 if consumed >= acknowledged and joined == 0 else 1)
PYTHON
}

# One broker of Millrace, with its Kafka port 7655, or one of Apache Kafka, on port 7660. BROKER is its process.
start_millrace() { # HEAP
  rm -rf "$OUT/one" "$OUT/one.ready"
  MILLRACE_HEAP="$1" ./millrace broker --data "$OUT/one" --port 7650 --http-port 7651 --kafka-port 7655 --ready-file "$OUT/one.ready" > "$OUT/one.log" 2>&1 &
  BROKER=$!
  until [ -f "$OUT/one.ready" ]; do kill -0 $BROKER 2> /dev/null || { tail "$OUT/one.log"; return 1; }; sleep 0.5; done
}

start_kafka() { # HEAP
  rm -rf "$OUT/kafka"
  printf '%s\n' process.roles=broker,controller node.id=1 controller.quorum.voters=1@127.0.0.1:7661 controller.listener.names=CONTROLLER \
    listeners=PLAINTEXT://127.0.0.1:7660,CONTROLLER://127.0.0.1:7661 advertised.listeners=PLAINTEXT://127.0.0.1:7660 \
    listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT offsets.topic.replication.factor=1 offsets.topic.num.partitions=1 "log.dirs=$OUT/kafka" > "$OUT/kafka.properties"
  K kafka.tools.StorageTool format -t "$(K kafka.tools.StorageTool random-uuid)" -c "$OUT/kafka.properties" > "$OUT/kafka.log" 2>&1 || { tail "$OUT/kafka.log"; return 1; }
  java "-Xms$1" "-Xmx$1" -cp "$TOOLS/lib/*" kafka.Kafka "$OUT/kafka.properties" > "$OUT/kafka.log" 2>&1 &
  BROKER=$!
  until kcat -b 127.0.0.1:7660 -L > /dev/null 2>&1; do kill -0 $BROKER 2> /dev/null || { tail "$OUT/kafka.log"; return 1; }; sleep 0.5; done
}

stop_broker() { kill $BROKER; wait $BROKER; }

# The same commands of Kafka's tools against both systems: tools.txt. What may differ is in tools.sed.
same_output() {
  local system port
  for system in millrace kafka; do
    port=7655; [ $system = millrace ] || port=7660
    start_$system 512m || return 1
    java -Xmx256m -XX:TieredStopAtLevel=1 -cp "$TOOLS/lib/*" "$TOOLS/Tools.java" 127.0.0.1:$port "$TOOLS/tools.txt" "$OUT" > "$OUT/$system.txt" 2> "$OUT/tools.err" || cat "$OUT/tools.err"
    stop_broker
    sed -E -f "$TOOLS/tools.sed" "$OUT/$system.txt" > "$OUT/$system.same"
  done
  diff "$OUT/kafka.same" "$OUT/millrace.same" > "$OUT/differences.txt"
  head -40 "$OUT/differences.txt"
  echo "  $(grep -c '^exit code' "$OUT/millrace.txt") commands, $(grep -c '^[<>]' "$OUT/differences.txt") lines differ"
  [ ! -s "$OUT/differences.txt" ] && [ "$(grep -c '^exit code' "$OUT/millrace.txt")" -gt 100 ]
}

# Kafka's LogCompactionTester compares what it wrote to a compacted topic with what it reads after a while.
compaction() {
  local broker tools=integration-tests/outside/kafka status
  [ -d "$tools/lib" ] || ./mvnw -q -B -f "$tools" dependency:copy-dependencies || return 1
  ./millrace broker --data "$OUT/data" --port 7650 --http-port 7651 --kafka-port 7655 --ready-file "$OUT/ready" > "$OUT/broker.txt" 2>&1 &
  broker=$!
  until [ -f "$OUT/ready" ]; do kill -0 $broker 2> /dev/null || { tail "$OUT/broker.txt"; return 1; }; sleep 0.5; done
  java -Xmx512m -Djava.io.tmpdir="$OUT" -cp "$tools/lib/*" org.apache.kafka.tools.LogCompactionTester --bootstrap-server 127.0.0.1:7655 \
    --messages 100000 --percent-deletes 10 --sleep 20 > "$OUT/compaction.txt" 2>&1
  status=$?
  kill $broker; wait $broker
  grep -E 'rows of data|mismatches' "$OUT/compaction.txt" | sed 's/^/  /'
  grep -q ', 0 mismatches' "$OUT/compaction.txt" && [ $status = 0 ]
}

if wanted 1; then
  title "1. kcat finds the brokers"
  [ "$(brokers)" = 3 ]; verdict $? "3 brokers"
fi
if wanted 2; then
  title "2. kcat reads what it wrote, with every codec"
  codecs; verdict $? "equal sums"
fi
if wanted 3; then
  title "3. Records pass from kcat to millrace and back, with key, headers and time"
  both_ways; verdict $? "the same records through both protocols"
fi
if wanted 4; then
  title "4. Kafka's tools create, alter and describe topics"
  tools; verdict $? "TopicCommand, ConfigCommand, GetOffsetShell"
fi
if wanted 5; then
  title "5. Clients for Python and JavaScript"
  languages; verdict $? "confluent-kafka, kafka-python, kafkajs, alone and in groups"
fi
if wanted 6; then
  title "6. kill -9 of the leader under VerifiableProducer"
  kill_leader; verdict $? "each acknowledged record once and in order"
  restart_cluster
fi
if wanted 7; then
  title "7. kill -9 of a group's coordinator under VerifiableConsumer"
  kill_coordinator; verdict $? "no member joins again, and commits continue"
  restart_cluster
fi
if wanted 8; then
  title "8. Spring for Apache Kafka: listeners with retries and dead letter topics"
  spring; verdict $? "2,000 records handled, or dead after 3 attempts"
fi
if wanted 9; then
  title "9. Kafka Streams' own smoke test, at least once"
  streams; verdict $? "all results are right"
fi
if wanted 10; then
  title "10. Kafka Connect copies a file while a worker is killed"
  connect; verdict $? "each line is in the copy"
fi
if wanted 11; then
  title "11. Kafka's LogCompactionTester: 100,000 records, a tenth of them deletions"
  compaction; verdict $? "0 mismatches"
fi
if [ -n "$LONG" ] && wanted 12; then
  title "12. The output of Kafka's tools, beside Apache Kafka 4.3.1"
  same_output; verdict $? "equal output, except for documented differences"
fi
exit $FAILED

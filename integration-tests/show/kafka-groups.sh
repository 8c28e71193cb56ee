#!/bin/bash
# Shows Kafka's consumer group protocol and share groups with Kafka's own tools. Each point uses three new brokers.
#
#   integration-tests/show/kafka-groups.sh                every point, about ten minutes on two cores
#   integration-tests/show/kafka-groups.sh --only LIST    these points alone, such as 1,2
#   integration-tests/show/kafka-groups.sh --port PORT    the first of 30 ports (default: 7600)
#
# Points 4 to 6 need the programs of .ci/install. The exit code is 0 only if every point passed.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1

ONLY="" PORT=7600
while [ $# -gt 0 ]; do
  case "$1" in
    --only) ONLY=",${2:?},"; shift ;;
    --port) PORT="${2:?}"; shift ;;
    *) sed -n '2,8p' "$0"; exit 2 ;;
  esac
  shift
done

. integration-tests/show/common.sh

TOOLS=integration-tests/outside/kafka
libraries() { # PROJECT
  [ -d "$1/lib" ] || ./mvnw -q -B -f "$1" dependency:copy-dependencies || exit 1
}
libraries "$TOOLS"
if wanted 4; then libraries integration-tests/outside/spring-kafka; fi
export MILLRACE_HEAP="${MILLRACE_HEAP:-512m}"

point() { # NUMBER SCRIPT SCENARIO TITLE VERDICT [ARGUMENT...]
  wanted "$1" || return 0
  title "$1. $4"
  /usr/bin/python3 -Bu "$TOOLS/$2.py" "$3" "$PORT" "$OUT/$3" "${@:6}" 2>&1 | sed 's/^/  /'
  verdict $? "$5"
}

point 1 groups failures "Four consumers of 32 partitions, with a broker and a member killed" \
  "one reader for each partition, no lost record, no needless move"
point 2 groups features "The range assignor, a static restart, a pattern, and kafka-consumer-groups" \
  "assignments and offsets are as expected"
point 3 groups migration "Four classic members change to the consumer protocol and back, under load" \
  "no member fails, no lost record, and a Millrace consumer continues"
point 4 transactions spring-consumer "Spring for Apache Kafka with the consumer protocol and transactions, under faults" \
  "each input is processed once" 1
point 5 shares deliveries "Three share consumers, with priorities, aborted transactions, and brokers and members killed" \
  "only committed records arrive, none is lost or returns after an accept, and five releases make one dead"
point 6 shares administration "kafka-share-groups and ShareConsumerPerformance (beside Kafka: benchmarks/compare.py --only share-group)" \
  "offsets and lag are as expected"
exit "$FAILED"

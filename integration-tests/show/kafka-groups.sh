#!/bin/bash
# Shows Kafka's consumer group protocol (group.protocol=consumer) with Kafka's own tools. Each point uses three new brokers.
#
#   integration-tests/show/kafka-groups.sh                every point, about five minutes on two cores
#   integration-tests/show/kafka-groups.sh --only LIST    these points alone, such as 1,2
#   integration-tests/show/kafka-groups.sh --port PORT    the first of 30 ports (default: 7600)
#
# The exit code is 0 only if every point passed.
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
[ -d "$TOOLS/lib" ] || ./mvnw -q -B -f "$TOOLS" dependency:copy-dependencies || exit 1
export MILLRACE_HEAP="${MILLRACE_HEAP:-512m}"

point() { # NUMBER SCENARIO TITLE VERDICT
  wanted "$1" || return 0
  title "$1. $3"
  /usr/bin/python3 -u "$TOOLS/groups.py" "$2" "$PORT" "$OUT/$2" 2>&1 | sed 's/^/  /'
  verdict $? "$4"
}

point 1 failures "Four consumers of 32 partitions, with a broker and a member killed" \
  "one reader for each partition, no lost record, no needless move"
point 2 features "The range assignor, a static restart, a pattern, and kafka-consumer-groups" \
  "assignments and offsets are as expected"
point 3 migration "Four classic members change to the consumer protocol and back, under load" \
  "no member fails, no lost record, and a Millrace consumer continues"
exit "$FAILED"

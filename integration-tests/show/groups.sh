#!/bin/bash
# Shows, with a figure for each point, what groups of readers and the Java client must be able to do.
#
#   integration-tests/show/groups.sh                 every point in a short form, about ten minutes on two cores
#   integration-tests/show/groups.sh --long          ten thousand records and 200 kills for point 3, ten million ids for point 5
#   integration-tests/show/groups.sh --flights FILE  these events for point 4, as an absolute path; else the demo's 200,000
#   integration-tests/show/groups.sh --only LIST     these points alone, such as 1,2
#
# Ends with exit code 0 only where every point is built and held.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

RECORDS="" KILLS="" IDS=200000 FLIGHTS="" ONLY=""
while [ $# -gt 0 ]; do
  case "$1" in
    --long) RECORDS=10000 KILLS=200 IDS=10000000 ;;
    --flights) FLIGHTS="${2:?}"; shift ;;
    --only) ONLY=",${2:?},"; shift ;;
    *) sed -n '2,9p' "$0"; exit 2 ;;
  esac
  shift
done

. integration-tests/show/common.sh

if wanted 1; then
  title "1. Eight members on 32 partitions: one joins, one leaves, a broker dies; what stays goes on"
  tests members '^group:' integration-tests '' GroupIT
fi

if wanted 2; then
  title "2. Model of a group: never two owners, every partition owned soon, few moves, beside Kafka's assignor"
  tests model 'Tests run:.*(GroupState|Assignment|KafkaAssignorOracle)Test' broker-node GroupStateTest,AssignmentTest,KafkaAssignorOracleTest ''
fi

if wanted 3; then
  title "3. From topic to topic exactly once, while processes and brokers are killed"
  tests transform '^transform:' integration-tests '' TransformIT ${RECORDS:+-Dmillrace.records=$RECORDS} ${KILLS:+-Dmillrace.kills=$KILLS}
fi

if wanted 4; then
  title "4. Real events through four members that are killed, each with sixteen workers: each airport's in their order"
  tests departures '^departures:' integration-tests '' DeparturesIT -Dmillrace.events=1000000000 ${FLIGHTS:+-Dmillrace.flights=$FLIGHTS}
fi

if wanted 5; then
  title "5. $IDS message ids in the window, a fifth more duplicates, a hundred terms: none stored twice, and the heap stays as it is"
  tests ids '^message ids:' replication MessageIdsTest '' -Dmillrace.ids="$IDS"
  tests "ids over three brokers" '^unique ids:' integration-tests '' UniqueIdsIT -Dmillrace.ids="$IDS"
fi

if wanted 6; then
  title "6. What people do wrong, and the error that each gets at once"
  tests errors 'Tests run:.*ErrorTableTest' test-kit ErrorTableTest ''
fi

if wanted 7; then
  title "7. The test kit: 200 tests, and one that turns the clock by 30 days"
  tests test-kit '^test kit:' test-kit SandboxTest,TurnedTimeTest ''
fi

if wanted 8; then
  title "8. The example of docs/develop/java.md, compiled and run"
  tests example 'Tests run:.*JavaPageTest' test-kit JavaPageTest ''
fi

title "Result"
verdict $FAILED "groups and the Java client"
exit $FAILED

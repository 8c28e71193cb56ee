#!/bin/bash
# Shows how fast Millrace is beside Apache Kafka and RabbitMQ, in the same run on the same machine: a line for each figure, with the aim.
#
#   integration-tests/show/performance.sh DIR               one round of each duel, about 40 minutes on two cores; DIR: the folder of the benchmark harness
#   integration-tests/show/performance.sh --long DIR        three rounds
#   integration-tests/show/performance.sh --only LIST DIR   these duels alone, such as produce,replay; amqp: RabbitMQ's
#                                                           own load program against both; kafka-client: Kafka's; tls: its cost
#
# Ends with exit code 0 only where every aim is met.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

RUNS=1 ONLY=()
while [ $# -gt 1 ]; do
  case "$1" in
    --long) RUNS=3 ;;
    --only) IFS=, read -ra ONLY <<< "${2:?}"; shift ;;
    *) break ;;
  esac
  shift
done
[ $# = 1 ] && [ -d "$1" ] || { sed -n '2,9p' "$0"; exit 2; }

# The duels with other clients, and the cost of TLS, have programs of their own.
DUELS=()
for each in ${ONLY[@]+"${ONLY[@]}"}; do
  case "$each" in amqp | kafka-client | tls) ;; *) DUELS+=("$each") ;; esac
done
wanted() { [ ${#ONLY[@]} = 0 ] || [[ " ${ONLY[*]} " == *" $1 "* ]]; }
status=0
if [ ${#ONLY[@]} = 0 ] || [ ${#DUELS[@]} -gt 0 ]; then
  benchmarks/duels.py "$1" --runs "$RUNS" ${DUELS[@]+--only "${DUELS[@]}"} || status=1
fi
! wanted kafka-client || benchmarks/kafka_client.py "$1" --runs "$RUNS" || status=1
! wanted amqp || benchmarks/amqp.py "$1" || status=1
! wanted tls || benchmarks/tls.py --runs "$RUNS" || status=1
exit $status

#!/bin/bash
# Draws a flame graph of each broker while a row of compare.py runs: where its processor time goes, in Java, in the JVM and in the kernel.
#
#   benchmarks/profile.sh WORKLOAD [AFTER [SECONDS [OPTION...]]]   WORKLOAD: one of compare.py --only   AFTER: maximum seconds of warm-up; default 240   SECONDS: default 10
#   OPTION: for compare.py, such as --clients native, --setups standalone or --quick. The default is Kafka's client on three brokers.
#
# Uses async-profiler from Maven Central; as root it sees the kernel too. The graphs are pages for a browser, and the .txt files have the same stacks.
set -euo pipefail
[ $# -ge 1 ] || { sed -n '2,7p' "$0"; exit 2; }
HERE="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
WORKLOAD=$1 AFTER=${2:-240} LONG=${3:-10}
shift $(($# < 3 ? $# : 3))
export MR_BENCH_HOME="${MR_BENCH_HOME:-${TMPDIR:-/tmp}/mrbench}"
VERSION=4.6
WORK="$(mktemp -d)"

"$HERE/../mvnw" -q -B dependency:copy -Dartifact="tools.profiler:async-profiler:$VERSION" -DoutputDirectory="$WORK"
(cd "$WORK" && jar xf "async-profiler-$VERSION.jar")
case "$(uname -m)" in
  x86_64) LIBRARY="$WORK/linux-x64/libasyncProfiler.so" ;;
  aarch64) LIBRARY="$WORK/linux-arm64/libasyncProfiler.so" ;;
  *) echo "async-profiler has no library for $(uname -m)" >&2; exit 1 ;;
esac

: > "$WORK/run.txt"
"$HERE/compare.py" --alone --setups cluster --clients kafka --only "$WORKLOAD" --warm-up "$AFTER" --rounds $((LONG + 10)) --seconds 1 "$@" > "$WORK/run.txt" 2>&1 &
RUN=$!
trap 'kill $RUN 2> /dev/null && wait $RUN || true' EXIT
echo "warming up; see $WORK/run.txt"
until grep -q Measuring "$WORK/run.txt"; do
  kill -0 $RUN 2> /dev/null || { tail -5 "$WORK/run.txt" >&2; exit 1; }
  sleep 1
done
echo "profiling for $LONG s"
PIDS="$(cat "$MR_BENCH_HOME"/run/millrace/*.pid)"
# The options are one argument of jcmd, which takes commas for more.
for pid in $PIDS; do jcmd "$pid" JVMTI.agent_load "$LIBRARY" '"start,event=cpu,interval=1ms,threads"' > /dev/null; done
sleep "$LONG"
for pid in $PIDS; do
  jcmd "$pid" JVMTI.agent_load "$LIBRARY" "\"dump,collapsed,threads,file=$WORK/broker-$pid.txt\"" > /dev/null
  jcmd "$pid" JVMTI.agent_load "$LIBRARY" "\"stop,flamegraph,threads,file=$WORK/broker-$pid.html\"" > /dev/null
  echo "$WORK/broker-$pid.html"
done
wait $RUN
grep -E '^(\||The |After )' "$WORK/run.txt"

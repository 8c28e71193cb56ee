#!/bin/bash
# Draws a flame graph of each broker while a row of compare.py runs: where its processor time goes, in Java, in the JVM and in the kernel.
#
#   benchmarks/profile.sh WORKLOAD [AFTER [SECONDS]]   WORKLOAD: one of compare.py --only   AFTER: seconds after the brokers are up; default 25   SECONDS: default 10
#
# Uses async-profiler from Maven Central; as root it sees the kernel too. The graphs are pages for a browser.
set -euo pipefail
[ $# -ge 1 ] || { sed -n '2,7p' "$0"; exit 2; }
HERE="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
WORKLOAD=$1 AFTER=${2:-25} LONG=${3:-10}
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

rm -f "$MR_BENCH_HOME"/run/millrace/*.pid
"$HERE/compare.py" --alone --only "$WORKLOAD" --warm-up "$AFTER" --rounds 1 --seconds $((LONG + 10)) > "$WORK/run.txt" 2>&1 &
RUN=$!
until ls "$MR_BENCH_HOME"/run/millrace/*.pid > /dev/null 2>&1; do
  kill -0 $RUN 2> /dev/null || { tail -5 "$WORK/run.txt" >&2; exit 1; }
  sleep 1
done
echo "brokers are up; profiling for $LONG s, $AFTER s from now"
sleep "$AFTER"
PIDS="$(cat "$MR_BENCH_HOME"/run/millrace/*.pid)"
# The options are one argument of jcmd, which takes commas for more.
for pid in $PIDS; do jcmd "$pid" JVMTI.agent_load "$LIBRARY" '"start,event=cpu,interval=1ms,threads"' > /dev/null; done
sleep "$LONG"
for pid in $PIDS; do
  jcmd "$pid" JVMTI.agent_load "$LIBRARY" "\"stop,flamegraph,threads,file=$WORK/broker-$pid.html\"" > /dev/null
  echo "$WORK/broker-$pid.html"
done
wait $RUN
tail -5 "$WORK/run.txt"

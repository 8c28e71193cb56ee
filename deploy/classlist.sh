#!/usr/bin/env bash
# Rewrites millrace.classlist, from which `millrace prepare` creates the startup cache. The list has the classes that
# three brokers and the common commands load. Needs JDK 25, kcat, and the ports 27070 to 27099.
set -euo pipefail

deploy="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
millrace="$deploy/../millrace"
"$millrace" version
work="$(mktemp -d)"
export MILLRACE_JAVA_OPTS="-XX:DumpLoadedClassList=$work/%p.list -XX:TieredStopAtLevel=1" MILLRACE_BOOTSTRAP=127.0.0.1:27070

"$millrace" cluster local --kafka --port 27070 --data "$work/data" >"$work/log" 2>&1 &
cluster=$!
trap 'kill $cluster 2>/dev/null && wait $cluster; rm -rf "$work"' EXIT
for port in 27071 27081 27091; do
    curl -fs --noproxy '*' -o /dev/null --retry 120 --retry-delay 1 --retry-all-errors "http://127.0.0.1:$port/readyz" ||
        { cat "$work/log" >&2 && exit 1; }
done

{
    "$millrace" topic create orders --partitions 3
    echo '{"id": 1}' | "$millrace" produce orders -
    seq 1000 | kcat -P -b 127.0.0.1:27075 -t orders -X enable.idempotence=true
    kcat -b 127.0.0.1:27075 -G shipping -o beginning -c 1000 -q orders
    "$millrace" consume orders --from start --max 1000 --group billing
    # This exceeds the memory for the newest records, so the replays read from disk.
    "$millrace" topic create history --partitions 1
    head -c 75000000 /dev/zero | base64 -w 1000 | "$millrace" produce history - --format lines
    "$millrace" consume history --from start --max 50000
    kcat -C -b 127.0.0.1:27075 -t history -c 50000 -q
    "$millrace" topic list
    "$millrace" group list
    curl -fs --noproxy '*' http://127.0.0.1:27071/metrics
} >/dev/null
kill $cluster
wait $cluster || true

# The numbers of the classes differ between processes, and the constant pool indexes of the @cp lines between builds.
# The other lines that start with @ describe lambdas, and come last.
sed -e '/^#/d' -e '/^@cp /d' -e 's/ id: .*//' -e 's/ *$//' "$work"/*.list | LC_ALL=C sort -u >"$work/all"
{ grep -v '^@' "$work/all" && grep '^@' "$work/all"; } >"$deploy/millrace.classlist"

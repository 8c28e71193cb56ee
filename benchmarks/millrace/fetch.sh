#!/bin/bash
# Puts the client's jars, built from this checkout, into $MR_BENCH_HOME/lib/millrace, and what runs brokers into $MR_BENCH_HOME/dist/millrace.
set -euo pipefail
HERE="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
MR_BENCH_HOME="${MR_BENCH_HOME:-${TMPDIR:-/tmp}/mrbench}"
CHECKOUT="$HERE/../.."
"$CHECKOUT/millrace" version   # builds where the build is missing or older than the sources
rm -rf "$MR_BENCH_HOME/lib/millrace" "$MR_BENCH_HOME/dist/millrace"
mkdir -p "$MR_BENCH_HOME/lib/millrace" "$MR_BENCH_HOME/dist/millrace/lib"
# The launcher beside a lib/ folder, as in a release archive: what is measured is what a user would run.
cp "$CHECKOUT/millrace" "$MR_BENCH_HOME/dist/millrace/"
mkdir "$MR_BENCH_HOME/dist/millrace/deploy"
cp "$CHECKOUT/deploy/millrace.classlist" "$MR_BENCH_HOME/dist/millrace/deploy/"
cp "$CHECKOUT"/deploy/target/lib/*.jar "$MR_BENCH_HOME/dist/millrace/lib/"
# An application has the client's jars alone. Twice as many make it start slower: each class is looked for in one after the other.
BROKER='^(millrace-(broker|core|gateway|balancer|cluster|raft|mirror|schemas|[a-z]*-listener|cli|log-storage|object-store|tiered-storage|replication)|avro|wire|okio|kotlin|json-schema|itu|reactive-streams|httpclient5|httpcore5|ratis|rocksdbjni|micrometer|prometheus|HdrHistogram|picocli|jackson|snakeyaml|logback|jul-to-slf4j|grpc-services|protobuf-java-util)-'
AWS="$(sed -n 's|.*<aws-sdk.version>\(.*\)<.*|\1|p' "$CHECKOUT/pom.xml")"
for jar in "$MR_BENCH_HOME"/dist/millrace/lib/*.jar; do
  [[ "$(basename "$jar")" =~ $BROKER || "$jar" == *-"$AWS".jar ]] || ln "$jar" "$MR_BENCH_HOME/lib/millrace/"
done
"$MR_BENCH_HOME/dist/millrace/millrace" prepare

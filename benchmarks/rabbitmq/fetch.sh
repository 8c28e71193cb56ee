#!/usr/bin/env bash
# Downloads the jars of pom.xml into $MR_BENCH_HOME/lib/rabbitmq.
# shellcheck source=../common.sh
. "$(dirname "$0")/../common.sh"
fetch_jars rabbitmq

# shellcheck shell=bash
# Shared by the scripts that start and stop the other systems. Jars, data and logs are kept in MR_BENCH_HOME.
set -euo pipefail
MR_BENCH_HOME="${MR_BENCH_HOME:-${TMPDIR:-/tmp}/mrbench}"
BENCHMARKS="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"

# Copies the jars that SYSTEM/pom.xml depends on to lib/SYSTEM, unless they are there.
fetch_jars() { # SYSTEM
    ! cmp -s "$BENCHMARKS/$1/pom.xml" "$MR_BENCH_HOME/lib/$1/pom.xml" || return 0
    rm -f "$MR_BENCH_HOME/lib/$1"/*.jar
    "$BENCHMARKS/../mvnw" -q -B -f "$BENCHMARKS/$1/pom.xml" dependency:copy-dependencies \
        -DoutputDirectory="$MR_BENCH_HOME/lib/$1" -DincludeScope=runtime
    cp "$BENCHMARKS/$1/pom.xml" "$MR_BENCH_HOME/lib/$1/"
}

# Kills the processes that have a pid file in run/SYSTEM, and waits until they are gone.
kill_nodes() { # SYSTEM
    local file pid
    for file in "$MR_BENCH_HOME/run/$1"/*.pid; do
        [ -f "$file" ] || continue
        pid="$(cat "$file")"
        kill -KILL "$pid" 2>/dev/null || true
        for _ in $(seq 150); do
            kill -0 "$pid" 2>/dev/null || break
            sleep 0.1
        done
        rm -f "$file"
    done
}

await_port() { # PORT LOG-FILE
    for _ in $(seq 1200); do
        if (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; then return 0; fi
        sleep 0.1
    done
    echo "Port $1 did not open within two minutes. The end of $2:" >&2
    tail -n 20 "$2" >&2
    return 1
}

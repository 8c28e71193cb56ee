# shellcheck shell=bash
# Shared by the start-* scripts. They change the network and start daemons, so they run only in the lab's namespaces.
set -euo pipefail
if [ -z "${WORK:-}" ] || [ -n "$(ip route show default)" ]; then
    echo "${0##*/} needs a network of its own. Run it with integration-tests/lab/box." >&2
    exit 2
fi

# The address of the Kubernetes node, from a range that is reserved for examples.
export NODE_IP=192.0.2.1

daemon() { # PROGRAM ARGUMENT...
    mkdir -p "$WORK/system"
    "$@" >"$WORK/system/$1.log" 2>&1 &
}

# shellcheck shell=bash
# Shared by the start-* scripts. They change the network and start daemons, so they run only in the lab's namespaces.
set -euo pipefail
# Whoever creates the namespaces sets LAB_ISOLATION. For the API server, a network of its own is enough.
case "${LAB_ISOLATION:-}:${0##*/}" in
    box:* | network:start-api-server) ;;
    *)
        echo "${0##*/} would change this machine. Run it with integration-tests/lab/box." >&2
        exit 2
        ;;
esac

# The address of the Kubernetes node, from a range that is reserved for examples.
export NODE_IP=192.0.2.1

daemon() { # PROGRAM ARGUMENT...
    mkdir -p "$WORK/system"
    "$@" >"$WORK/system/$1.log" 2>&1 &
}

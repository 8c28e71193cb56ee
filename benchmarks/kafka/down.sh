#!/usr/bin/env bash
# Stops the processes that up.sh started.
# shellcheck source=../common.sh
. "$(dirname "$0")/../common.sh"
kill_nodes kafka

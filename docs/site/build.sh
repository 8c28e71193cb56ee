#!/usr/bin/env bash
# Builds the documentation as a site into docs/site/dist; needs Node 18 or newer. To read it: docs/site/build.sh --open PORT
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
# npm writes this file last.
[ node_modules/.package-lock.json -nt package-lock.json ] || npm ci --ignore-scripts --no-audit --no-fund --silent
# Where they lie, their modules would not be found.
rm -rf pages
mkdir pages
(cd ../.. && tar -cf - README.md CHANGELOG.md CONTRIBUTING.md docs/*.md docs/{start,develop,operate,reference,internals} deploy/demo/README.md) | tar -xf - -C pages
npx vitepress build .
if [ "${1:-}" = --open ]; then
    exec npx vitepress preview . --port "${2:-7075}"
fi

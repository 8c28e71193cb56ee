# shellcheck shell=bash
# For scripts whose points are tests of the build. Source it after common.sh, with FIGURES set to the word that begins the
# lines to show, and OPTIONS to Maven's options for every test.
RUNS=0 LOG=""

# Prints the figures, and fails unless the tests ran and passed. Leaves Maven's output in the file $LOG.
tests() { # MODULE CLASS[#METHOD] MAVEN-OPTION...
  local class="${2%%#*}" status select=(-Dtest="$2" -Dit.test=None)
  LOG="$OUT/$((++RUNS))-$class.log"
  [[ "$class" == *IT ]] && select=(-Dtest=None -Dit.test="$2")
  ./mvnw -B -pl "$1" -am verify "${select[@]}" -Dsurefire.failIfNoSpecifiedTests=false \
    -Dfailsafe.failIfNoSpecifiedTests=false "${OPTIONS[@]}" "${@:3}" > "$LOG" 2>&1
  status=$?
  sed -n "s/^$FIGURES: /  /p" "$LOG"
  [ "$status" = 0 ] && grep -qE "Tests run: [1-9].*Skipped: 0.*\.$class\b" "$LOG" && return
  # A CI runner keeps only the output.
  grep -E -m 1 -A 30 '^\[ERROR\]|Tests run:.*Skipped: [1-9]' "$LOG" | cut -c 1-300 | sed 's/^/    /'
  return 1
}

point() { # NUMBER TITLE
  wanted "$1" && title "$1. $2"
}

finish() { # keeps the logs after a failure
  if [ "$FAILED" != 0 ]; then
    trap - EXIT
    echo "Logs: $OUT"
  fi
  exit "$FAILED"
}

#!/bin/bash
# Checks that files and commands as people write them give the right result: encodings, line ends, times, full disks.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

. integration-tests/show/common.sh

# A broker of this clone on the loopback interface, until stop_broker.
start_broker() {
  local tries=0
  export MILLRACE_BOOTSTRAP=127.0.0.1:7600 MILLRACE_HEAP=384m
  ./millrace broker --data "$OUT/zäh" --port 7600 --http-port 7601 --ready-file "$OUT/ready" > "$OUT/broker.log" 2>&1 &
  BROKER=$!
  until [ -f "$OUT/ready" ]; do
    tries=$((tries + 1))
    [ $tries -lt 900 ] && kill -0 $BROKER 2> /dev/null || { tail -5 "$OUT/broker.log"; return 1; }
    sleep 0.2
  done
}

stop_broker() {
  kill "$BROKER" 2> /dev/null
  wait "$BROKER"
}

# Stores a file in a topic of its own, and compares what was stored: one value a line.
TOPICS=0
stores() { # NAME FILE EXPECTED PRODUCE-OPTION...
  local name="$1" file="$2" expected="$3" found; shift 3
  TOPICS=$((TOPICS + 1))
  ./millrace topic create "t$TOPICS" --partitions 1 > /dev/null
  ./millrace produce "t$TOPICS" "$file" "$@" > "$OUT/produce.txt" 2>&1
  found="$(./millrace consume "t$TOPICS" --from start --quiet 2>&1)"
  [ "$found" = "$expected" ]
  verdict $? "$name: $(echo "$found" | head -c 100 | tr '\n' ' ')"
}

refuses() { # NAME EXIT-CODE TEXT COMMAND...
  local name="$1" code="$2" text="$3" found status; shift 3
  found="$("$@" 2>&1)"
  status=$?
  [ $status = "$code" ] && grep -qF -- "$text" <<< "$found"
  verdict $? "$name: exit code $status, $(echo "$found" | head -n 1 | head -c 140)"
}

inputs() {
  local two=$'{"id":"a","v":1}\n{"id":"b","v":2}' f="$OUT/in"
  printf '%s\n' "$two" | iconv -f UTF-8 -t UTF-16 > "$f.utf16"
  stores "UTF-16" "$f.utf16" "$two"
  printf '[{"id":"a","v":1},\n {"id":"b","v":2}]\n' > "$f.json"
  stores "a JSON array" "$f.json" "$two"
  printf 'name,age\n"Smith, John",40\n' > "$f.csv"
  stores "CSV" "$f.csv" '{"name":"Smith, John","age":"40"}'
  { printf '%s\n' "$two" | head -n 1 | gzip; printf '%s\n' "$two" | tail -n 1 | gzip; } > "$f.gz"
  stores "gzip with two members" "$f.gz" "$two"
  stores "a pipe" <(printf '%s\n' "$two") "$two"
  printf '%s\n   \n%s\n' "$(head -n 1 <<< "$two")" "$(tail -n 1 <<< "$two")" > "$f.blank"
  stores "a blank line" "$f.blank" "$two"
  printf '{"t":1709629620}\n' > "$f.seconds"
  ./millrace topic create times --partitions 1 > /dev/null
  ./millrace produce times "$f.seconds" --timestamp /t > /dev/null 2>&1
  ./millrace consume times --from start --quiet --format json | grep -qF '"timestamp":"2024-03-05T09:07:00Z"'
  verdict $? "seconds since 1970 are seconds"
  refuses "microseconds do not delete everything" 2 "56146" ./millrace topic trim times --before time:1709629860000000 --yes
  refuses "a delay that has no effect" 2 "millrace-delay-millis" ./millrace produce times "$f.seconds" -H millrace-delay-millis=10s
  printf 'Zoë\n' > "$f.key"
  LC_ALL=POSIX ./millrace produce times "$f.key" --format lines -H city=Köln > /dev/null 2>&1
  ./millrace consume times --from start --quiet --format json | grep -F 'Zoë' | grep -qF 'Köln'
  verdict $? "accents under the POSIX locale"
  ./millrace consume times --from start --quiet > /dev/full 2> "$OUT/full.txt"
  [ $? = 1 ] && grep -q "cannot write" "$OUT/full.txt"
  verdict $? "output to a full disk: $(head -n 1 "$OUT/full.txt")"
}

title "Ordinary files and commands give their right result"
start_broker && inputs
stop_broker

exit $FAILED

#!/bin/bash
# Shows, with a figure or an answer for each point, what a secured broker allows and refuses.
#
#   integration-tests/show/security.sh               every point
#   integration-tests/show/security.sh --only LIST   these points alone, such as 1,4
#
# Point 6 needs Chromium, and 'npm ci' in integration-tests/clients/console. The brokers listen on loopback, on free ports.
# Point 12 needs root: its brokers are in network namespaces, which it makes and removes.
#
# Ends with exit code 0 only where every point held.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

ONLY=""
while [ $# -gt 0 ]; do
  case "$1" in
    --only) ONLY=",${2:?--only needs numbers},"; shift ;;
    *) sed -n '2,10p' "$0"; exit 2 ;;
  esac
  shift
done

. integration-tests/show/common.sh
PIDS=() NAMESPACES=()
finish() {
  local each
  for each in "${NAMESPACES[@]}"; do
    ip netns pids "$each" | xargs -r kill -9
    ip netns del "$each"
  done
  [ ${#PIDS[@]} = 0 ] || kill "${PIDS[@]}" 2> /dev/null
  wait
  rm -rf "$OUT"
}
trap finish EXIT
umask 077
export XDG_CONFIG_HOME="$OUT/config" MILLRACE_HEAP=384m
unset MILLRACE_BOOTSTRAP MILLRACE_CA MILLRACE_TOKEN_FILE
PASSWORD="correct horse battery"
echo "$PASSWORD" > "$OUT/password"

start() { # NAME BROKER-OPTION...: a broker; then PORT and HTTP are its ports, and commands find its administrator's token
  local name="$1"; shift
  ./millrace broker --data "$OUT/$name" --port 0 --http-port 0 --ready-file "$OUT/$name.ready" "$@" > "$OUT/$name.log" 2>&1 &
  PIDS+=($!)
  until [ -f "$OUT/$name.ready" ]; do
    kill -0 "${PIDS[-1]}" 2> /dev/null || { tail -5 "$OUT/$name.log"; verdict 1 "the broker starts"; exit 1; }
    sleep 0.2
  done
  PORT="$(sed -n 's/.*"grpcPort":\([0-9]*\).*/\1/p' "$OUT/$name.ready")"
  HTTP="$(sed -n 's/.*"httpPort":\([0-9]*\).*/\1/p' "$OUT/$name.ready")"
}
admin() { MILLRACE_DATA_DIRECTORY="$OUT/secured" ./millrace "$@"; }
remote() { ./millrace "$@" --bootstrap "localhost:$PORT" --ca "$CA"; }
status() { curl -s -o /dev/null -w '%{http_code}' --cacert "$CA" "$@"; }
same() { # NAME FOUND EXPECTED
  [ "$2" = "$3" ]
  verdict $? "$1: $2"
}
refuses() { # NAME TEXT COMMAND...: it fails, and says this
  local name="$1" text="$2" found; shift 2
  if found="$("$@" 2>&1)"; then false; else grep -qF -- "$text" <<< "$found"; fi
  verdict $? "$name: $(head -c 160 <<< "$found" | tr '\n' ' ')"
}
millis() { date +%s%3N; }

title "(certificates, a secured broker, and its users)"
./millrace cert create --brokers 1=localhost --out "$OUT/certs" 2> /dev/null || exit 1
mkdir -p "$OUT/secured/tls" && cp "$OUT"/certs/1/* "$OUT/secured/tls"
CA="$OUT/certs/ca.pem"
start secured --set security=on --set tls.client-authorities=tls/ca.pem --set kafka.port=0 --set amqp.port=0
{ admin user create ann --admin --password-file "$OUT/password" && admin user create bob --password-file "$OUT/password" &&
  admin topic create orders --partitions 4 && admin allow bob read topic orders && admin allow bob read group '*'; } > "$OUT/setup.txt" 2>&1 ||
  { cat "$OUT/setup.txt"; verdict 1 "users and rules"; exit 1; }

if wanted 1; then
  title "1. A stranger"
  same "/metrics over https" "$(status "https://localhost:$HTTP/metrics")" 401
  same "/livez over https, with its answer" "$(curl -s --cacert "$CA" "https://localhost:$HTTP/livez")" '{"status":"live"}'
  refuses "a client without a login" "requires a login" remote topic list
fi

if wanted 2; then
  title "2. Connections without TLS, and versions of TLS"
  same "/livez over http" "$(status "http://localhost:$HTTP/livez")" 200
  same "/ over http" "$(curl -s "http://localhost:$HTTP/")" "This broker accepts only TLS. Use https."
  refuses "a gRPC client without TLS" "accepts only TLS" ./millrace topic list --bootstrap "localhost:$PORT" --timeout 3
  for version in 1_1 1_2 1_3; do
    openssl s_client -connect "localhost:$PORT" -CAfile "$CA" -alpn h2 "-tls$version" < /dev/null > "$OUT/tls.txt" 2>&1 && found=accepted || found=refused
    expected=accepted; [ $version != 1_1 ] || expected=refused
    same "TLS ${version/_/.}" "$found" $expected
  done
fi

if wanted 3; then
  title "3. Wrong passwords"
  echo "a wrong password" > "$OUT/wrong"
  for user in bob unknown; do
    begun=$(millis)
    remote login --user $user --password-file "$OUT/wrong" > "$OUT/$user.txt" 2>&1
    took=$(($(millis) - begun))
    printf '  %s: %s ms: %s\n' $user $took "$(head -c 100 "$OUT/$user.txt" | tr '\n' ' ')"
  done
  cmp -s "$OUT/bob.txt" "$OUT/unknown.txt"
  verdict $? "the answer does not tell whether the user exists"
  for _ in 1 2 3 4; do remote login --user bob --password-file "$OUT/wrong" > /dev/null 2>&1; done
  begun=$(millis)
  remote login --user bob --password-file "$OUT/wrong" > /dev/null 2>&1
  took=$(($(millis) - begun))
  [ $took -gt 1000 ]
  verdict $? "the sixth one waits: $took ms"
fi

if wanted 4; then
  title "4. A changed password"
  admin user create cat --password-file "$OUT/password" > /dev/null
  echo "another long password" > "$OUT/changed"
  remote login --user cat --password-file "$OUT/password" > /dev/null 2>&1
  same "logged in as" "$(remote whoami | head -n 1)" "cat"
  admin user password cat --password-file "$OUT/changed" > /dev/null
  refuses "the login before the change" "Authentication failed" remote topic list
  refuses "the old password" "Authentication failed" remote login --user cat --password-file "$OUT/password"
  remote login --user cat --password-file "$OUT/changed" > /dev/null 2>&1
  verdict $? "the new password"
  remote logout > /dev/null 2>&1
fi

if wanted 5; then
  title "5. Tokens that expire under a group, and one that is revoked"
  token() { admin token create --user bob --lifetime "$1" > "$OUT/next.token" 2> "$OUT/token.txt" && mv "$OUT/next.token" "$OUT/bob.token"; }
  seq 1000 | admin produce orders - --format lines > /dev/null 2>&1
  token 30s
  remote consume orders --follow --group billing --token-file "$OUT/bob.token" > "$OUT/group.txt" 2> "$OUT/group.err" &
  member=$!
  PIDS+=($member)
  until [ "$(wc -l < "$OUT/group.txt")" -ge 1000 ] || ! kill -0 $member 2> /dev/null; do sleep 0.2; done
  owners() { admin group describe billing -o json | grep -oE '"owner(Epoch)?" *: *[^,]*' | sort | uniq -c | tr -s ' \n' ' '; }
  until before="$(owners 2> /dev/null)" && [ -n "$before" ] || ! kill -0 $member 2> /dev/null; do sleep 0.5; done
  begun=$SECONDS
  while [ $((SECONDS - begun)) -lt 45 ]; do sleep 5; token 30s; done
  seq 1000 | admin produce orders - --format lines > /dev/null 2>&1
  until [ "$(wc -l < "$OUT/group.txt")" -ge 2000 ] || ! kill -0 $member 2> /dev/null; do sleep 0.2; done
  printf '  45 s with tokens of 30 s: %s records of 2,000; owners of the partitions before and after:\n  %s\n  %s\n' "$(wc -l < "$OUT/group.txt")" "$before" "$(owners)"
  [ "$before" = "$(owners)" ] && [ "$(wc -l < "$OUT/group.txt")" = 2000 ]
  verdict $? "the group keeps its partitions"
  id="$(cut -c5-20 "$OUT/bob.token")"
  begun=$(millis)
  admin token revoke "$id" > /dev/null
  revoked=$(millis)
  for _ in $(seq 100); do kill -0 $member 2> /dev/null || break; sleep 0.1; done
  printf '  the member ended %s ms after the revocation: %s\n' $(($(millis) - revoked)) "$(tail -n 1 "$OUT/group.err" | head -c 160)"
  [ $(($(millis) - begun)) -lt 15000 ] && grep -q "Authentication failed" "$OUT/group.err"
  verdict $? "a revoked token ends the streams"
fi

if wanted 6; then
  title "6. The console's login in a browser: light, dark and on a phone; other sites"
  if [ -d integration-tests/clients/console/node_modules ] && command -v chromium > /dev/null; then
    secured_port=$PORT secured_http=$HTTP
    start open-console
    open_console="http://localhost:$HTTP" PORT=$secured_port HTTP=$secured_http
    (cd integration-tests/clients/console && node login.js "https://localhost:$HTTP" "$OUT/pictures" ann "$OUT/password" bob "$open_console") > "$OUT/browser.txt" 2>&1
    found=$?
    kill "${PIDS[-1]}" && unset 'PIDS[-1]'
    tail -n 12 "$OUT/browser.txt" | sed 's/^/  /'
    verdict $found "login, wrong password, end of the login, logout; other sites, a second name and a proxy are refused"
  else
    verdict 1 "Chromium or the script's packages are not installed"
  fi
fi

if wanted 7; then
  title "7. Rules: checked by a file, and what a refusal tells"
  printf '%s\n' "allowed bob read topic orders" "refused bob write topic orders" "allowed ann alter cluster" "refused bob alter cluster" > "$OUT/expected"
  same "millrace rules test" "$(admin rules test "$OUT/expected")" "4 of 4 expectations met"
  echo "allowed bob write topic orders" > "$OUT/expected"
  refuses "a line that does not hold" "no rule allows it" admin rules test "$OUT/expected"
  remote login --user bob --password-file "$OUT/password" > /dev/null 2>&1
  admin topic create secret > /dev/null
  there="$(remote topic describe secret 2>&1)"
  absent="$(remote topic describe absent 2>&1)"
  [ "${there//secret/X}" = "${absent//absent/X}" ]
  verdict $? "equal answers for a topic that exists and one that does not: $(head -c 120 <<< "$there" | tr '\n' ' ')"
fi

if wanted 8; then
  title "8. An open broker has no users"
  secured_port=$PORT secured_http=$HTTP
  start open
  refuses "millrace user create" "not secured has no users" ./millrace user create eve --admin --password-file "$OUT/password" --bootstrap "localhost:$PORT"
  PORT=$secured_port HTTP=$secured_http
fi

if wanted 9; then
  title "9. A certificate as a login, a borrowed name, and revocation"
  admin user create billing --method certificate > /dev/null
  ./millrace cert user billing --out "$OUT/certs" 2> /dev/null && ./millrace cert user ann --out "$OUT/certs" 2> /dev/null
  certified() { local user="$1"; shift; remote "$@" --cert "$OUT/certs/users/$user/user.pem" --cert-key "$OUT/certs/users/$user/user.key"; }
  same "the certificate of billing" "$(certified billing whoami | head -n 1)" "billing"
  refuses "a certificate with the name of ann, who has a password" "Authentication failed" certified ann whoami
  admin cert revoke --user billing > /dev/null
  refuses "after millrace cert revoke" "Authentication failed" certified billing whoami
fi

if wanted 10; then
  title "10. kcat logs in with a password, a token and a certificate"
  port="$(sed -n 's/.*Kafka clients connect to .*:\([0-9]*\)$/\1/p' "$OUT/secured.log")"
  kcat_sees() { # SETTING...: what kcat says of the topic
    printf '%s\n' "bootstrap.servers=localhost:$port" "ssl.ca.location=$CA" "$@" > "$OUT/kcat.conf"
    timeout 20 kcat -F "$OUT/kcat.conf" -m 5 -L -t orders 2>&1 | grep -oE 'with [0-9]+ partitions|invalid user name, password or token' | head -n 1
  }
  by_sasl() { kcat_sees security.protocol=SASL_SSL "sasl.mechanism=$1" sasl.username=bob "sasl.password=$2"; }
  by_certificate() { kcat_sees security.protocol=SSL "ssl.certificate.location=$OUT/certs/users/$1/user.pem" "ssl.key.location=$OUT/certs/users/$1/user.key"; }
  same "a password" "$(by_sasl SCRAM-SHA-512 "$PASSWORD")" "with 4 partitions"
  same "a wrong password" "$(by_sasl SCRAM-SHA-512 wrong)" "invalid user name, password or token"
  same "a token" "$(by_sasl PLAIN "$(admin token create --user bob 2> /dev/null)")" "with 4 partitions"
  { admin user create sales --method certificate && admin allow sales read topic orders; } > /dev/null
  ./millrace cert user sales --out "$OUT/certs" 2> /dev/null
  same "a certificate" "$(by_certificate sales)" "with 4 partitions"
  admin cert revoke --user sales > /dev/null
  same "the certificate after millrace cert revoke" "$(by_certificate sales)" ""
fi

if wanted 11; then
  title "11. pika logs in with a password, a token and a certificate"
  port="$(sed -n 's/.*Listening for AMQP clients on .*:\([0-9]*\)$/\1/p' "$OUT/secured.log")"
  pika() { /usr/bin/python3 integration-tests/clients/amqp/login.py "$port" "$CA" "$@" 2>&1 | tail -n 1; }
  same "a password" "$(pika bob "$OUT/password")" accepted
  echo "a wrong password" > "$OUT/wrong"
  same "a wrong password" "$(pika bob "$OUT/wrong")" "refused: ProbableAuthenticationError"
  admin token create --user bob > "$OUT/pika.token" 2> /dev/null
  same "a token" "$(pika bob "$OUT/pika.token")" accepted
  admin user create depot --method certificate > /dev/null
  ./millrace cert user depot --out "$OUT/certs" 2> /dev/null
  certificate=("$OUT/certs/users/depot/user.pem" "$OUT/certs/users/depot/user.key" external)
  same "a certificate" "$(pika "${certificate[@]}")" accepted
  admin cert revoke --user depot > /dev/null
  same "the certificate after millrace cert revoke" "$(pika "${certificate[@]}")" "refused: ProbableAuthenticationError"
fi

if wanted 12; then
  title "12. The commands of docs/operate/security.md secure three machines, which are network namespaces"
  NET="mrsec$$"
  block() { sed -n '/^## Three machines/,$p' "$1" | awk '/^```/ { fences++; next } fences == 1'; } # PAGE: its commands or settings
  network() { # The bridge is in namespace 0, the user's machine: no packet leaves the namespaces.
    local i
    for i in 0 1 2 3; do
      ip netns add "$NET-$i" && NAMESPACES+=("$NET-$i") && ip -n "$NET-$i" link set lo up || return 1
    done
    ip -n "$NET-0" link add lan type bridge && ip -n "$NET-0" addr add 10.0.0.254/24 dev lan && ip -n "$NET-0" link set lan up || return 1
    for i in 1 2 3; do
      ip -n "$NET-0" link add "port$i" type veth peer name eth0 netns "$NET-$i" && ip -n "$NET-0" link set "port$i" master lan up &&
        ip -n "$NET-$i" addr add "10.0.0.$i/24" dev eth0 && ip -n "$NET-$i" link set eth0 up || return 1
    done
  }
  follow_page() ( # Each machine has a folder for its files. These functions stand in for its programs.
    set -e
    export LAUNCHER="$PWD/millrace" PASSWORD_FILE="$OUT/password" XDG_CONFIG_HOME="$OUT/machine-0/config" no_proxy='*'
    millrace() { "$LAUNCHER" "$@" < "$PASSWORD_FILE"; }
    systemctl() { "$LAUNCHER" broker --config "$ROOT/etc/millrace/millrace.yaml" < /dev/null > "$ROOT/journal" 2>&1 & }
    sudo() { shift 2; MILLRACE_DATA_DIRECTORY="$ROOT/var/lib/millrace" "$@"; }
    chown() { :; }
    ssh() {
      [ "$1" != -t ] || shift
      local id="${1##*.}"; shift
      local root="$OUT/machine-$id" command="$*"
      ROOT="$root" ip netns exec "$NET-$id" bash -c "${command//\/etc\//$root/etc/}"
    }
    scp() { local to="${*: -1}"; local host="${to%%:*}"; cp "${@:1:$#-1}" "$OUT/machine-${host##*.}${to#*:}"; }
    export OUT NET
    export -f millrace systemctl sudo chown ssh scp
    for i in 1 2 3; do
      mkdir -p "$OUT/machine-$i/etc/millrace"
      block docs/operate/deploy.md | sed "s#/var/#$OUT/machine-$i/var/#; /broker-id\|listen.host/s/1\$/$i/" > "$OUT/machine-$i/etc/millrace/millrace.yaml"
    done
    commands="$(block docs/operate/security.md)"
    mkdir -p "$OUT/machine-0" && cd "$OUT/machine-0"
    timeout --foreground 180 ip netns exec "$NET-0" bash -ec "$commands"
  )
  if network; then
    count="$(block docs/operate/security.md | grep -cvE '^(for |done)')"
    [ "$count" -le 10 ]
    verdict $? "at most ten commands: $count"
    follow_page > "$OUT/page.txt" 2>&1
    found=$?
    sed 's/^/  /' "$OUT/page.txt"
    [ $found = 0 ] || tail -n 5 "$OUT"/machine-*/journal
    verdict $found "every command succeeds"
    for i in 1 2 3; do
      refuses "a client of machine $i without a login" "requires a login" \
        ip netns exec "$NET-0" ./millrace topic list --bootstrap "10.0.0.$i:7070" --ca "$OUT/machine-0/certs/ca.pem"
    done
  else
    verdict 1 "network namespaces cannot be made: run the script as root"
  fi
fi

title "Result"
verdict $FAILED "a secured broker"
exit $FAILED

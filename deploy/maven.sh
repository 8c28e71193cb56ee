#!/usr/bin/env bash
# Writes a Maven repository for applications: client, Spring Boot starter, test kit and BOM, with sources and Javadoc.
#
#   deploy/maven.sh DIR
#
# Needs a JDK 25. The first build takes some minutes. Add file://DIR as a repository to your build; see docs/develop/java.md.
set -euo pipefail
home="$(cd -P "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
[ $# = 1 ] && [ "${1#-}" = "$1" ] || { sed -n '2,6p' "$0" && exit 2; }
mkdir -p "$1"
out="$(cd -P "$1" && pwd)"
jdk="${JAVA_HOME:-$(dirname "$(dirname "$(readlink -f "$(command -v javac || true)")")")}"
[ -x "$jdk/bin/javadoc" ] || { echo "maven.sh: JDK 25 is required, but '$jdk' does not contain bin/javadoc. Install it or set JAVA_HOME." >&2 && exit 1; }
built="$home/deploy/maven/target"
scratch="$(mktemp -d)"
trap 'rm -rf "$scratch"' EXIT

rm -f "$built"/*.jar
(cd "$home" && ./mvnw -B -q -Pmaven-repository -pl deploy/maven,spring-boot-starter -am package dependency:build-classpath \
    -Dmdep.outputFile=target/classpath.txt -Dmaven.test.skip=true </dev/null >&2)
version="$(sed -n 's:.*<version>\(.*\)</version>.*:\1:p' "$built/poms/millrace-bom.pom" | head -n 1)"
date="$(sed -n 's:.*<project.build.outputTimestamp>\(.*\)</.*:\1:p' "$home/pom.xml")"

put() { # ARTIFACT FILE SUFFIX
    local file="$out/io/millrace/$1/$version/$1-$version$3"
    mkdir -p "${file%/*}"
    rm -f "$file"
    cp "$2" "$file"
    sha1sum <"$file" | cut -d' ' -f1 >"$file.sha1"
}

pack() { # FOLDER JAR
    "$jdk/bin/jar" --create --no-manifest --date="$date" --file "$2" -C "$1" .
}

# Publishes a jar with its sources and documentation. PACKAGE... are the public packages.
publish() { # MODULE JAR "ROOT:FOLDER..." PACKAGE...
    local module="$1" artifact="millrace-$1" jar="$2" sources="$3" folder path=""
    shift 3
    rm -rf "$scratch"/*
    mkdir "$scratch/sources" "$scratch/api"
    for folder in $sources; do
        (cd "$home/${folder%%:*}" && cp -r --parents "${folder##*:}" "$scratch/sources")
        path="$path:$home/${folder%%:*}"
    done
    pack "$scratch/sources" "$scratch/sources.jar"
    "$jdk/bin/javadoc" -quiet -notimestamp -Xdoclint:none -J-XX:TieredStopAtLevel=1 -encoding UTF-8 -d "$scratch/api" \
        -classpath "$(cat "$home/$module/target/classpath.txt")" -sourcepath "${path#:}" "$@" >"$scratch/log" 2>&1 ||
        { cat "$scratch/log" >&2 && exit 1; }
    pack "$scratch/api" "$scratch/javadoc.jar"
    put "$artifact" "$built/poms/$artifact.pom" .pom
    put "$artifact" "$jar" .jar
    put "$artifact" "$scratch/sources.jar" -sources.jar
    put "$artifact" "$scratch/javadoc.jar" -javadoc.jar
}

publish client-sdk "$built/millrace-client-sdk.jar" \
    "client-sdk/src/main/java:io common/src/main/java:io/millrace/common common/src/main/java:io/millrace/time proto/src/main/java:io/millrace/error proto/src/main/java:io/millrace/management proto/src/main/java:io/millrace/record" \
    io.millrace.client io.millrace.client.admin io.millrace.client.json io.millrace.client.metrics io.millrace.client.protobuf io.millrace.error io.millrace.management
publish test-kit "$built/millrace-test-kit.jar" test-kit/src/main/java:io io.millrace.testkit
publish spring-boot-starter "$home/spring-boot-starter/target/millrace-spring-boot-starter-$version.jar" spring-boot-starter/src/main/java:io io.millrace.spring
put millrace-bom "$built/poms/millrace-bom.pom" .pom
echo "$out"

# A tag such as v1.2.0 builds a draft release with the archives, Debian packages, images and the chart.
# Repository variables, all optional:
#   RELEASE_IMAGE       HOST/PATH to which the image is pushed, and which the chart then uses
#   RELEASE_CHARTS      HOST/PATH on the same host, below which the chart is pushed
#   RELEASE_MAINTAINER  "Name <address>" for the Debian package
# The secrets REGISTRY_USER and REGISTRY_PASSWORD log in to that host.
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

env:
  RELEASE_IMAGE: ${{ vars.RELEASE_IMAGE }}
  RELEASE_CHARTS: ${{ vars.RELEASE_CHARTS }}
  RELEASE_MAINTAINER: ${{ vars.RELEASE_MAINTAINER }}

jobs:
  build:
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    env:
      ARCHITECTURE: ${{ matrix.architecture }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
          # The packages bundle this Java, so it needs the newest security fixes.
          check-latest: true
      # The package requires the C library of its builder, so it is built on the oldest Debian that it supports.
      - name: Build the packages
        run: |
          docker run --rm --interactive --volume "$PWD:/sources" --workdir /sources --volume "$JAVA_HOME:/jdk:ro" \
            --env JAVA_HOME=/jdk --env GITHUB_REF_NAME --env RELEASE_IMAGE --env RELEASE_MAINTAINER debian:12 bash -e <<'END'
          apt-get update -qq && apt-get install -y -qq binutils ca-certificates curl git </dev/null
          git config --global safe.directory /sources
          deploy/release.sh "$GITHUB_REF_NAME" </dev/null
          END
          sudo chown -R "$(id -u)" deploy/target
      - name: Build the image
        run: |
          version="${GITHUB_REF_NAME#v}"
          docker build --tag "millrace:$version" --file deploy/docker/Dockerfile \
            --label "org.opencontainers.image.version=$version" \
            --label "org.opencontainers.image.revision=$GITHUB_SHA" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            deploy/target/release
          docker run --rm "millrace:$version" version | grep -Fx "millrace $version"
          docker save "millrace:$version" | gzip >"deploy/target/release/millrace-image-$version-$ARCHITECTURE.tar.gz"
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.architecture }}
          path: deploy/target/release/millrace*
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
      - name: Collect the files
        run: |
          mv amd64/* .
          mv arm64/* .
          # GitHub would rename a file with a tilde, which the package of a prerelease has.
          for file in ./*.deb; do
            [ "$file" = "${file/\~/-}" ] || mv "$file" "${file/\~/-}"
          done
          sha256sum millrace* >SHA256SUMS
          helm lint --strict --set security=off "millrace-${GITHUB_REF_NAME#v}.tgz"
      - name: Push the image and the chart
        if: vars.RELEASE_IMAGE != ''
        env:
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          version="${GITHUB_REF_NAME#v}"
          docker login --username "$REGISTRY_USER" --password-stdin "${RELEASE_IMAGE%%/*}" <<<"$REGISTRY_PASSWORD"
          for architecture in amd64 arm64; do
            docker load --input "millrace-image-$version-$architecture.tar.gz"
            docker tag "millrace:$version" "$RELEASE_IMAGE:$version-$architecture"
            docker push "$RELEASE_IMAGE:$version-$architecture"
          done
          docker buildx imagetools create --tag "$RELEASE_IMAGE:$version" "$RELEASE_IMAGE:$version"-{amd64,arm64}
          [ -z "$RELEASE_CHARTS" ] || helm push "millrace-$version.tgz" "oci://$RELEASE_CHARTS"
      - name: Create the draft
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --prerelease="$PRERELEASE" --notes "See CHANGELOG.md." millrace* SHA256SUMS

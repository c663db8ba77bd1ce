#!/bin/bash
# `npm run test:cluster`: starts the test node if necessary, loads this checkout's images, runs the tests, and stops the
# node if this script started it. With --if-built, it prints a notice and exits if the node's binaries are not built
# yet.
set -euo pipefail
here=$(dirname -- "$(readlink -f -- "$0")")
. "$here/node/settings"

if [ "${1-}" = --if-built ] && [ ! -x "$programs/kubelet" ]; then
  echo >&2
  echo "NOT TESTED on Kubernetes: the binaries of the test node are not in $cache." >&2
  echo "\`npm run test:cluster\` builds them once, which takes a few minutes, and runs the tests." >&2
  exit 0
fi
first >/dev/null || trap '"$here/node/down"' EXIT
"$here/node/up" >/dev/null
"$here/load"
# provide PROGRAM PACKAGE VERSION puts a program from conda-forge on PATH, unless it is there already.
provide() {
  local prefix=$cache/$1-$3
  command -v "$1" >/dev/null || [ -x "$prefix/bin/$1" ] ||
    micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge "$2=$3" ||
    { echo "found neither $1 nor micromamba to get it; expected one of them on PATH" >&2; exit 1; }
  PATH=$PATH:$prefix/bin
}
provide helm kubernetes-helm "$helm_version"
provide weed seaweedfs "$seaweedfs_version"
cd "$here/../.."
node --import tsx --test --test-concurrency=1 --test-reporter=spec "$here"/*.cluster.ts

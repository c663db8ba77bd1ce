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
helm=$cache/helm-$helm_version
command -v helm >/dev/null || [ -x "$helm/bin/helm" ] ||
  micromamba create --yes --quiet --prefix "$helm" --override-channels --channel conda-forge "kubernetes-helm=$helm_version" ||
  { echo "found neither helm nor micromamba to get it; expected one of them on PATH" >&2; exit 1; }
cd "$here/../.."
PATH=$PATH:$helm/bin node --import tsx --test --test-concurrency=1 --test-reporter=spec "$here"/*.cluster.ts

#!/bin/bash
# `npm run test:cluster`: starts the node where none runs, loads the images of this checkout, runs the tests on it, and ends the
# node that it has started. With --if-built it does nothing, and says so, where the node's programs are not there yet.
set -euo pipefail
here=$(dirname -- "$(readlink -f -- "$0")")
. "$here/node/settings"

if [ "${1-}" = --if-built ] && [ ! -x "$programs/kubelet" ]; then
  echo >&2
  echo "NOT TESTED on Kubernetes: the programs of the test node are not in $cache." >&2
  echo "\`npm run test:cluster\` gets them once, which takes some minutes, and runs the tests." >&2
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

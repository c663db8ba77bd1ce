#!/bin/sh
# `npm test`: sets up what is missing, then runs the checks and the fast tests in one `node --test` run, whose summary comes
# last. `test:slow` runs `*.slow.test.ts`, `test:extended` runs `*.extended.test.ts`, and `test:all` runs all three kinds.
# `npm test -- FOLDER…` runs all tests of some folders or files, `npm test -- --changed=main` those affected by
# changes since a commit; other arguments are passed on to node: `npm test -- --test-name-pattern=resume`. Fails without
# nats-server or the TensorFlow engine: nothing is skipped because a component is missing, except for Chromium.
set -eu
cd "$(dirname -- "$0")/.."

kinds= changed= paths=
for argument in "$@"; do
  shift
  case $argument in
    --slow) kinds=slow ;;
    --extended) kinds=extended ;;
    --all) kinds='quick slow extended' ;;
    --changed=*) changed=$argument ;;
    -*) set -- "$@" "$argument" ;;
    *)
      if [ ! -e "$argument" ]; then
        echo "npm test: found no $argument; expected a folder or a test file, from the root of the checkout" >&2
        exit 1
      fi
      paths="$paths $argument"
      ;;
  esac
done

node scripts/setup.mjs
# Tests that need an installed component fail when it is missing, as in CI.
CI=${CI:-true}
export CI
# Tests must never query the AWS instance metadata service, which may be reachable from this machine.
AWS_EC2_METADATA_DISABLED=true
export AWS_EC2_METADATA_DISABLED
# Only setup and this download need extra CA certificates, which would slow the start of every test process. Even opening
# cached models takes seconds, so the download runs only when the list of models changes.
# The stamp file is in the same cache as the models, so `thaw cache gc --all` removes it with them.
cache=$(node -e 'import("./packages/setup/cache-folder.mjs").then((found) => console.log(found.cacheDirectory(process.env)))')
fetched=$cache/compiled/test-models
if [ -z "$(find "$fetched" -newer test/parity/hub.golden.json 2>/dev/null)" ]; then
  if node --import tsx scripts/fetch-hub-models.ts; then mkdir -p "$cache/compiled" && touch "$fetched"; fi
fi
unset NODE_EXTRA_CA_CERTS

# Most unit tests end before optimized code repays its compilation. Optimizing later saves 10% of the CPU time, on the
# versions of Node.js that have this option.
later=
if node --interrupt-budget=1000000 -e '' 2>/dev/null; then later=--interrupt-budget=1000000; fi

# Runs the tests of the files that the first argument lists; the others are node's. Three processes at a time, also on two
# cores: tests wait for their child processes. A process that hangs is stopped and named after 20 minutes.
# An initial young-generation heap of 32 MB saves 10% of the CPU time.
run() {
  # shellcheck disable=SC2086 # The names of test files have no spaces.
  compiled=$(node scripts/compile-tests.mjs $changed $1) || return
  shift
  [ -n "$compiled" ] || return 0
  # shellcheck disable=SC2086
  node --min-semi-space-size=32 $later --test --test-concurrency=3 --test-timeout=1200000 \
    --test-reporter=./scripts/test-reporter.mjs "$@" $compiled
}

# shellcheck disable=SC2086
found=$(find ${paths:-bench cli packages proto scripts services test} -name node_modules -prune -o -name '*.test.ts' -print | sort)
if [ -z "$found" ]; then
  echo "npm test: found no test there" >&2
  exit 1
fi
if [ -n "$paths$changed" ] && [ -z "$kinds" ]; then
  run "$found" "$@"
  exit
fi
status=0
for kind in ${kinds:-quick}; do
  case $kind in
    quick) some=$(echo "$found" | grep -Ev '\.(slow|extended)\.test\.ts$' || true) ;;
    *) some=$(echo "$found" | grep "\.$kind\.test\.ts\$" || true) ;;
  esac
  run "$some" "$@" || status=$?
done
exit "$status"

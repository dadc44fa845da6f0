#!/usr/bin/env bash
# check.sh change|release: runs the stages of `make check` or `make check-release`. Run it in the root of the repository.
# It ends with the slowest tests and the time of each stage, also after a failure. The results of all Go tests stay in bin/test-logs.
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
export TEST_LOGS=$PWD/bin/test-logs
rm -rf "$TEST_LOGS"
mkdir -p "$TEST_LOGS"

# stages TARGET...: makes the targets one after the other. Starts no further stage once any stage has failed, unless KEEP_GOING is set.
stages() {
  for stage; do
    [[ ! -s $work/failed || -n ${KEEP_GOING:-} ]] || return 0
    TIMEFORMAT="$stage %0R %0U %0S"
    if ! { time "${MAKE:-make}" --no-print-directory "$stage" 2>&1 3>&-; } 2>>"$work/times"; then
      echo "The stage $stage failed." | tee -a "$work/failed"
    fi
    # This line is never held back, so that the log of a run that was stopped shows how far it came.
    echo "The stage $stage ended after $SECONDS s of the run." >&3
  done
}

# side_by_side 'TARGET...' 'TARGET...': runs two groups of stages at once, each on its own ports. The first group's output is held back.
# Nothing passes through the pipe. Unlike a job in the background, both of its sides end with Ctrl-C.
side_by_side() {
  # shellcheck disable=SC2086 # lists of words
  (export FIRST_PORT=17000 INTEROP_PORTS=30000-30999 && stages $1) >"$work/held" 2>&1 |
    (export FIRST_PORT=18000 INTEROP_PORTS=31000-32767 && stages $2) </dev/null
  cat "$work/held"
}

check_change() {
  # The quick tests come before the tools are installed, because they must need only Go.
  stages test
  side_by_side 'need-tools check-types' lint
  stages test-slow
  # These stages wait half of the time, for a browser or a download.
  side_by_side 'check-login check-first-week' 'check-sdks check-deploy'
}

check_release() {
  stages need-tools test-without-root test-race test-integration
  side_by_side 'check-pages check-console' check-services
  side_by_side test-disk test-system
  # test-long adds network interfaces, so no stage with a browser may run beside it: see need.SteadyNetwork.
  stages check-mobile test-long check-darwin check-routines test-race-all
}

"check_${1:-change}" </dev/null 3>&1

printf '\nThe slowest tests:\n'
cat "$TEST_LOGS"/*.json | grep -v '"Test":"[^"]*/' | go tool -modfile=tools.mod gotestsum tool slowest --num 20 || true
printf '\n%-16s %9s %11s\n' stage elapsed processor
awk '{ printf "%-16s %7d s %9d s\n", $1, $2, $3 + $4 }' "$work/times"
if [[ -s $work/failed ]]; then
  cat "$work/failed" >&2
  exit 1
fi
echo "All stages passed in $SECONDS s."

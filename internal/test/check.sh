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

# side_by_side 'COMMAND' 'COMMAND': runs two commands of this script at once, each on its own ports. The first one's output is held back.
# Nothing passes through the pipe. Unlike a job in the background, both of its sides end with Ctrl-C.
side_by_side() {
  local held
  held=$(mktemp -p "$work")
  # shellcheck disable=SC2086 # lists of words
  (export FIRST_PORT=17000 INTEROP_PORTS=30000-30999 && $1) >"$held" 2>&1 |
    (export FIRST_PORT=18000 INTEROP_PORTS=31000-32767 && $2) </dev/null
  cat "$held"
}

# stages_when_idle TARGET...: makes the targets with the processor time that the tests beside them leave while they wait.
stages_when_idle() {
  renice -n 19 -p "$BASHPID" >/dev/null
  stages "$@"
}

tests_with_nodes() {
  stages test-clusters test-race
  side_by_side 'stages check-login check-first-week' 'stages check-sdks'
}

check_change() {
  side_by_side 'stages need-tools' 'stages build'
  stages test-rules
  side_by_side 'stages_when_idle lint check-types check-deploy' tests_with_nodes
}

check_release() {
  stages need-tools build
  side_by_side 'stages check-pages check-console' 'stages check-services check-mobile'
  # These stages add network interfaces, so no stage with a browser may run beside them: see need.SteadyNetwork.
  side_by_side 'stages_when_idle check-darwin' 'stages test-system check-artifacts check-routines'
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

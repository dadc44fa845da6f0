#!/usr/bin/env bash
# suites.sh: derives the packages and tests of the Makefile's stages from the source. Run it in the root of the repository.
#
#   suites.sh slow PACKAGE...   prints the packages that can have tests which `make test` skips
#   suites.sh passed [FOLDER]   prints the value of -skip for the tests that `make test` ran whole, by its logs in that folder
#   suites.sh concurrent        prints the folders whose code has goroutines, locks or atomics
set -euo pipefail

# folders_matching PATTERN: reads file names, and prints the folders of the files that contain the pattern.
folders_matching() { tr '\n' '\0' | xargs -0 grep -lE "$1" | sed "s|^$PWD|.|; s|/[^/]*$||" | sort -u; }

case ${1:-} in
slow)
  shift
  need=$(go list ./internal/test/need)
  go list -test -f "{{range .Deps}}{{if eq . \"$need\"}}{{\$.ImportPath}}{{end}}{{end}}" "$@" | sed -n 's/\.test$//p'
  ;;
passed)
  # A test runs again if it skipped a part, or if -short reduces its cases, as rapid and internal/lease do.
  # -skip applies to all packages, so all tests of one name must have passed.
  logs=$(compgen -G "${2:-/nonexistent}/test-[0-9]*.json") || { echo '^$'; exit; }
  grep -rhoE --include='*_test.go' --exclude-dir=node_modules '^func Test[A-Za-z0-9_]*' . | cat - "$logs" | awk '
    /^func / { due[$2]++; next }
    !match($0, /"Test":"[^"\/]*/) { next }
    { name = substr($0, RSTART + 8, RLENGTH - 8) }
    /"Action":"skip"|\[rapid\]|\/internal\/lease"/ { partial[name] = 1 }
    /"Action":"pass"/ && index($0, "\"Test\":\"" name "\"") { due[name]-- }
    END { for (name in due) if (due[name] == 0 && !partial[name]) print name }
  ' | sort | paste -s -d '|' - | sed 's/.*/^(&)$/'
  ;;
concurrent)
  go list -f '{{range .GoFiles}}{{$.Dir}}/{{.}}{{"\n"}}{{end}}' ./... |
    folders_matching '^\s*go [a-zA-Z]|\.Go\(|\bsync\.|\batomic\.'
  ;;
*)
  echo "usage: suites.sh slow|passed|concurrent" >&2
  exit 2
  ;;
esac

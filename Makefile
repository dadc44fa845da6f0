# Everything that is done with this repository by hand or by CI. `make` alone lists the targets.
# Needed: Go 1.26 or later and make; for the race detector of `make check` also a C compiler.
# The libraries and linters are fetched by Go at the versions pinned in go.mod and tools.mod.

override VERSION := $(or $(VERSION:v%=%),$(shell sed -n 's/^version: //p' deploy/helm/keystone/Chart.yaml))
LDFLAGS  := -s -w -X main.version=$(VERSION)
NEED     := internal/test/need/install.sh
LINT     := go tool -modfile=tools.mod golangci-lint
# How long each fuzz target runs in `make fuzz`.
FUZZTIME ?= 30s
PROCESSORS := $(shell getconf _NPROCESSORS_ONLN 2>/dev/null || echo 2)
# How many packages are tested at once: more than there are processors, because many tests wait for nodes.
PACKAGES ?= $(shell echo $$(($(PROCESSORS) + 1)))
# How many people `make bench-import` moves.
MIGRATION_USERS ?= 1000000
# The release that `make bench-release` compares with, and that `make check-machine` upgrades from.
BASELINE ?= $(shell awk 'END { print $$1 }' internal/test/release/releases.txt)

# What is shipped is static; only the race detector wants cgo.
export CGO_ENABLED := 0
# One set of flags for the program and the tests, so that each package is compiled once. Debugging information would only be stripped again.
export GOFLAGS := -trimpath -buildvcs=false -gcflags=all=-dwarf=false
# The compiler and the linker collect garbage only near 1 GiB, which saves about a tenth of their time. Tests and nodes are not affected.
GOFLAGS += '-toolexec=env GOGC=off GOMEMLIMIT=1GiB'
export PATH := $(PATH):$(shell internal/test/need/tools.sh)/bin

# Where the race detector is used, it watches all of Keystone's code, but not these libraries.
# They only compute, on values that nobody changes at the same time, and the detector makes them many times slower.
PURE_LIBRARIES := $(addprefix crypto/internal/fips140/,bigmod edwards25519/... mlkem) crypto/ecdh \
	$(addprefix golang.org/x/crypto/,argon2 blowfish scrypt) compress/flate regexp/... go/parser go/scanner \
	github.com/boombuler/barcode/... github.com/fasthttp/router/radix github.com/google/go-cmp/...
# Exported for the tests that build the program with the race detector.
export RACE_FLAGS := -race $(PURE_LIBRARIES:%=-gcflags=%=-race=false)

# A test's tier is the build tag of its file: none, clusters or system. internal/test/README.md explains them.
GO_TEST   := go test -vet=off -tags clusters,system
TIER      := internal/test/tier.sh
IN_MEMORY := TMPDIR="$$(internal/test/need/tmpdir.sh)"
# Under `make check`, gotestsum records the result and the time of each test in the folder TEST_LOGS.
RECORD     = go tool -modfile=tools.mod gotestsum --format standard-quiet --hide-summary skipped --jsonfile "$(TEST_LOGS)/$@-$$$$.json" --
STAGE_TEST = $(if $(TEST_LOGS),$(RECORD),go test) -vet=off
WITH_TESTS = $(shell go list -e -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' $(1))
# The folders that requests pass through, which the race detector watches in CI.
REQUEST_PATH := $(patsubst %,./%/...,client store httpapi/engine $(addprefix internal/,lease protocol ratelimit run state wire))

.DEFAULT_GOAL := help

##@ Every day
.PHONY: run build test lint check

run: build ## Build, then start three nodes on this machine; options go into ARGS="--port 9000"
	@exec ./bin/keystone dev $(ARGS)

build: need-go ## Build the static binary bin/keystone
	go build -ldflags '$(LDFLAGS)' -o bin/keystone ./cmd/keystone

# Without the race detector, the tests wait more and need less memory. So more packages run at once, and garbage is collected less often.
test test-all: PACKAGES = $(shell echo $$(($(PROCESSORS) + 3)))
test-clusters: PACKAGES = $(shell echo $$(($(PROCESSORS) + 2)))
test test-all test-clusters test-system lint: export GOGC ?= 300
test: need-go ## Run the first tier of tests, which needs only Go; one package with ONLY=./store
	@echo "Compiling the tests. The first results can take a few minutes."
	@$(IN_MEMORY) $(STAGE_TEST) -short -p $(PACKAGES) $(or $(ONLY),$(call WITH_TESTS,./...)) $(ARGS)
	@echo "These were the tests of rules. make test-all also runs those with clusters, databases and other programs."

lint: need-go ## Run the linters, which also check the formatting
	$(LINT) run ./...
	go tool -modfile=tools.mod templ generate -path web/pages -check
	go tool -modfile=tools.mod templ generate -path internal/ops/demo -check

# With REQUIRE_TOOLS, a test fails where it would skip for a missing program.
check: export REQUIRE_TOOLS := 1
check: ## Everything that CI runs, with the time of each stage; needs root on Linux
	@MAKE='$(MAKE_COMMAND)' internal/test/check.sh change

##@ Format and generate
.PHONY: fmt docs pages api-types console screenshots manifests

fmt: need-go ## Format the code
	$(LINT) fmt ./...

docs: need-go ## Write the pages of docs that are made from the code
	$(GO_TEST) ./cmd/keystone -run 'TestPageOf' -update

pages: need-go ## Generate the Go code of the hosted pages and the demo application from their .templ files
	go tool -modfile=tools.mod templ fmt web/pages internal/ops/demo
	go tool -modfile=tools.mod templ generate -path web/pages
	go tool -modfile=tools.mod templ generate -path internal/ops/demo

# The types of the API come from the program, so this finds a screen that asks for what the API does not have.
api-types: build need-node
	bin/keystone openapi > bin/openapi.json
	npm ci --silent --no-audit --no-fund --prefix web/console
	cd web/console && npx openapi-typescript ../../bin/openapi.json -o src/api/schema.d.ts >/dev/null

console: api-types ## Build the administration console, which is committed in web/built; needs Node.js
	npm run --silent --prefix web/console build
	$(GO_TEST) -count=1 -run TestConsoleIsBuilt ./web -update

screenshots: ## Make the pictures of the console for README and docs; needs Node.js
	@$(MAKE) --no-print-directory check-console ARGS="--pictures docs/images"

manifests: ## Write deploy/kubernetes from the chart
	@$(NEED) helm
	helm template keystone deploy/helm/keystone > deploy/kubernetes/keystone.yaml

##@ Stages of make check
.PHONY: test-rules test-clusters test-race check-types check-deploy check-login check-first-week check-sdks

# In a user namespace, root gets another ID and loses its capabilities, but keeps its build cache.
WITHOUT_ROOT = $(if $(filter 0,$(shell id -u)),unshare --map-user=nobody --map-group=nogroup)
test-rules: ## Run make test as an ordinary user, with the long models that it skips
	@$(WITHOUT_ROOT) $(MAKE) --no-print-directory test ARGS='-count=1 -short=false -timeout 30m'

test-clusters: need-tools ## Run the second tier: real nodes, PostgreSQL, proxies and earlier releases
	@$(IN_MEMORY) $(STAGE_TEST) -tags clusters -p $(PACKAGES) -parallel 3 -timeout 60m $$($(TIER) clusters)

test-race: need-cc ## Run the quick tests of the request path, all tests of cluster and a history with the race detector
	@CGO_ENABLED=1 $(IN_MEMORY) $(STAGE_TEST) $(RACE_FLAGS) -p $(PACKAGES) -timeout 30m -short $(call WITH_TESTS,$(REQUEST_PATH))
	@CGO_ENABLED=1 $(IN_MEMORY) $(STAGE_TEST) $(RACE_FLAGS) -tags clusters -timeout 30m ./cluster ./internal/test/history

check-types: api-types ## Check the console against the types of today's API, and lint it; needs Node.js
	cd web/console && npx tsc --noEmit && npx oxlint --deny-warnings src

check-deploy: need-go ## Hold manifests and compose file against the types of Kubernetes and Compose, offline
	go test -C deploy/tools -count=1 ./...
	cd deploy/tools && go tool -modfile=../../tools.mod golangci-lint run --config ../../.golangci.yml ./...

check-login: build ## Sign in to three apps of the guides for developers with Chromium, unless this machine is offline
	internal/test/interop/check.sh bin/keystone

check-first-week: build need-browser ## Go through an administrator's first week in the console with Chromium; needs Node.js
	node web/pages/check/firstweek.js bin/keystone

check-sdks: build need-node ## Lint, build and test the SDKs for services
	@$(NEED) git jar jq mvn openssl python3 venv
	sdk/js/check.sh bin/keystone
	sdk/python/check.sh bin/keystone
	sdk/java/check.sh bin/keystone

##@ More tests
.PHONY: test-all interop simulate procedures fuzz torture openapi-lint check-machine

test-all: need-go need-postgres need-slapd ## Run the Go tests of all tiers, or ONLY=./cmd/keystone; installs PostgreSQL and OpenLDAP if they are missing
	$(IN_MEMORY) $(GO_TEST) -p $(PACKAGES) -timeout 70m $(or $(ONLY),./...) $(ARGS)

interop: build ## Run the guides for developers with the real libraries, which are downloaded; some of them with ONLY=express,go
	nice internal/test/interop/run.sh bin/keystone $(ONLY)

simulate: need-go ## Run whole clusters through random faults in virtual time: SEEDS (300) runs, from SEED (1) on
	$(IN_MEMORY) $(GO_TEST) -count=1 -timeout 0 -run TestSeeds ./internal/test/simulation -seed $(or $(SEED),1) -seeds $(or $(SEEDS),300)

procedures: need-go ## Run every ordered pair of the manual's procedures on real processes: PARALLEL (6) sequences at once, with SEED (1)
	$(IN_MEMORY) $(GO_TEST) -count=1 -timeout 0 -v -parallel $(or $(PARALLEL),6) -run TestSequences ./internal/test/procedures -pairs -seed $(or $(SEED),1)

fuzz: need-go ## Run every fuzz target for FUZZTIME (30s)
	@set -e; grep -rno --include='*_test.go' '^func Fuzz[A-Za-z0-9_]*' . \
	  | sed -E 's|^(.*)/[^/]*:[0-9]+:func (.*)$$|\1 \2|' \
	  | while read -r folder target; do \
	      echo "fuzzing $$target in $$folder for $(FUZZTIME)"; \
	      $(GO_TEST) -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 1s "$$folder"; \
	    done

torture: need-go need-cc need-postgres ## Run the long versions of all tests with the race detector, then every fuzz target for five minutes (hours)
	KEYSTONE_TORTURE=1 CGO_ENABLED=1 $(IN_MEMORY) $(GO_TEST) $(RACE_FLAGS) -timeout 4h -count=1 ./...
	@$(MAKE) --no-print-directory check-deploy fuzz FUZZTIME=5m

openapi-lint: need-go ## Lint the OpenAPI document with Redocly and Spectral, which npx fetches at pinned versions
	@command -v npx >/dev/null || { echo "npx is missing: install Node.js 20.19 or later from https://nodejs.org." >&2; exit 1; }
	@mkdir -p bin
	go run ./cmd/keystone openapi > bin/openapi.json
	npx --yes @redocly/cli@2.77.0 lint --config redocly.yaml bin/openapi.json
	npx --yes -p @stoplight/spectral-cli@6.16.3 spectral lint --fail-severity=hint -r .spectral.yaml bin/openapi.json

check-machine: bundle ## Install, upgrade and reboot the package in a Debian guest under qemu; needs root on Debian for amd64
	@$(NEED) mke2fs mmdebstrap qemu-system-x86_64 xzcat
	internal/test/machine/guest.sh bin/guest
	go test -vet=off -tags machine -count=1 -timeout 90m -v ./internal/test/machine -image '$(CURDIR)/bin/guest' \
	  -bundle '$(CURDIR)/bin/dist/keystone-$(VERSION)-bundle.tar.gz' -baseline $(BASELINE)

##@ Before a release
.PHONY: check-release test-system check-pages check-console check-services check-artifacts check-mobile check-darwin check-routines
.PHONY: check-containers vulnerabilities

check-release: export REQUIRE_TOOLS := 1
check-release: ## Run the targets from test-system to check-routines; needs root on Debian
	@MAKE='$(MAKE_COMMAND)' internal/test/check.sh release

test-system: need-tools ## Run the third tier: crashes on a real disk, procedures, Linux hosts, simulations and old releases
	@$(STAGE_TEST) -tags clusters,system -p $(PACKAGES) -timeout 90m $$($(TIER) system)

check-pages: need-go need-browser ## Look at the hosted pages with Chromium: accessibility, policy and width; needs Node.js
	@rm -rf bin/pages && mkdir -p bin/pages
	$(GO_TEST) -count=1 -run TestIDs ./web/pages -args -out $(CURDIR)/bin/pages
	node web/pages/check/check.js bin/pages $(ARGS)

check-console: build need-browser ## Use the console with Chromium as administrators do; needs Node.js
	node web/pages/check/console.js bin/keystone $(ARGS)
	$(if $(ARGS),,node web/pages/check/trial.js bin/keystone)
	$(if $(ARGS),,node web/pages/check/languages.js bin/keystone)
	$(if $(ARGS),,node web/pages/check/account.js bin/keystone)
	$(if $(ARGS),,node web/pages/check/history.js bin/keystone)
	$(if $(ARGS),,node web/pages/check/delegation.js bin/keystone)
	$(if $(ARGS),,node web/pages/check/organization.js bin/keystone)
	$(if $(ARGS),,node web/pages/check/mishaps.js bin/keystone)
	$(if $(ARGS),,@$(NEED) ldapsearch openssl slapd)
	$(if $(ARGS),,node web/pages/check/helpdesk.js bin/keystone)
	$(if $(ARGS),,node web/pages/check/protocols.js bin/keystone)
	$(if $(ARGS),,node web/pages/check/sites.js bin/keystone)

check-services: build need-node ## Run the same scenarios with a service for each SDK, and the guides for checking tokens
	@$(NEED) git jar jq mvn openssl python3 venv
	sdk/services/check.sh bin/keystone
	NO_KEY_ROTATION=1 internal/test/interop/run.sh bin/keystone check-tokens

check-artifacts: image ## Run three nodes each from tarball, packages, Compose file and chart; needs root on Linux
	@$(NEED) certutil chromedriver dpkg-deb helm ip keepalived rpm
	go build -C deploy/tools -o ../../bin/ github.com/goreleaser/nfpm/v2/cmd/nfpm
	NFPM=bin/nfpm deploy/package.sh $(VERSION) bin/dist
	$(STAGE_TEST) -tags artifacts -count=1 -timeout 40m ./internal/test/artifacts -dist '$(CURDIR)/bin/dist' -release $(VERSION)

check-mobile: build need-node ## Lint, build and test the SDKs for Android and iOS; needs Swift 6, or root on Debian
	@$(NEED) git jar jq mvn openssl
	sdk/scenarios/check.sh bin/keystone

check-darwin: need-go ## Type-check the code and its tests for macOS
	GOOS=darwin GOARCH=arm64 go vet -tags clusters,system -buildtag ./...

check-routines: need-go need-postgres need-slapd ## Run the last release's scripts and story with today's program
	$(IN_MEMORY) internal/test/release/routines.sh --accepted $(ARGS)

check-containers: need-engine image ## Follow the Compose page on CHECK_DOCKER_HOST, and the Kubernetes page on CHECK_KUBE_CONTEXT
	@$(NEED) promtool
	REQUIRE_TOOLS=1 go test -vet=off -tags containers -count=1 -run Prometheus ./deploy
	go test -vet=off -tags containers -count=1 -timeout 60m -v ./internal/test/containers \
	  -dist '$(CURDIR)/bin/dist' -release $(VERSION) $(ARGS)

vulnerabilities: need-go ## Look for known vulnerabilities in the code that the program calls; needs the internet
	go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./cmd/keystone

##@ Packages
.PHONY: package image sdks docs-site bundle release

package: build ## Make a tarball and a Debian package in bin/dist
	deploy/package.sh $(VERSION) bin/dist

image: build ## Make the container image as a file in bin/dist, with buildah
	@$(NEED) buildah
	deploy/image.sh $(VERSION) bin/dist

sdks: need-node ## Pack the SDKs for Python, JavaScript and Java in bin/sdks
	@$(NEED) jar mvn python3 venv
	rm -rf bin/sdks
	deploy/sdks.sh $(VERSION) bin/sdks

docs-site: build ## Write the documentation as web pages to bin/docs, which need no server
	@rm -rf bin/docs
	./bin/keystone docs bin/docs
	@echo "Open bin/docs/index.html in a browser."

# One after the other, so that a small machine can do it. Without the stamp of version control, which depends on how the source was fetched.
bundle: build sdks ## Make one signed tarball in bin/dist with everything that a site without internet needs
	@$(NEED) dpkg-deb ssh-keygen
	@set -e; for arch in amd64 arm64; do \
	  echo "building for linux/$$arch"; \
	  GOOS=linux GOARCH=$$arch go build -ldflags '$(LDFLAGS)' -o bin/linux-$$arch/keystone ./cmd/keystone; \
	done
	go build -C deploy/tools -o ../../bin/cyclonedx-gomod github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod
	deploy/bundle.sh $(VERSION) bin/dist
	deploy/sign.sh bin/dist/keystone-$(VERSION)-bundle.tar.gz

# One system after the other, so that a small machine can do it.
release: build ## Make all files of a release in bin/release, signed
	@$(NEED) dpkg-deb ssh-keygen buildah
	@set -e; for system in linux darwin windows; do for arch in amd64 arm64; do \
	  echo "building for $$system/$$arch"; \
	  GOOS=$$system GOARCH=$$arch go build -ldflags '$(LDFLAGS)' -o bin/$$system-$$arch/keystone ./cmd/keystone; \
	done; done
	go build -C deploy/tools -o ../../bin/ github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod github.com/goreleaser/nfpm/v2/cmd/nfpm ./zip
	deploy/release.sh $(VERSION) bin/release

##@ Benchmarks
.PHONY: bench bench-all bench-limits bench-costs bench-callers bench-tokens bench-shift bench-failover bench-compact bench-ldap bench-radius bench-release bench-import bench-table

bench: build ## Measure token checks, cookies, service tokens and refreshes in about a minute; needs only Go
	@echo "Measuring takes about a minute, after the benchmark is compiled."
	@BENCH_PROGRAM='$(CURDIR)/bin/keystone' $(GO_TEST) -count=1 -run '^$$' -bench Overview -benchtime 1x ./bench/tokens

bench-all: ## Run all benchmarks (about two hours); needs root on Debian, to install the programs that they compare with
	@$(MAKE) --jobs=1 --keep-going $(addprefix bench-,limits costs tokens shift failover compact callers ldap radius release import)

# A node's tables grow with its memory, so the rows about memory need the same amount on every machine.
BENCH_LIMITS := KEYSTONE_MEMORY_MIB=2560 ./bin/keystone bench limits --allow-missed-aims

bench-limits: build ## Measure Keystone against the limits of this machine; options go into ARGS="--rounds 7"
	$(BENCH_LIMITS) --report bin/bench $(ARGS)

# Runs the Go benchmarks of ./bench/$(1), which write their rows for `make bench-table`.
BENCH_ROWS = mkdir -p bin/bench/rows && REQUIRE_TOOLS=1 BENCH_REPORT='$(CURDIR)/bin/bench/rows' BENCH_RELEASE=$(VERSION) BENCH_PROGRAM='$(CURDIR)/bin/keystone' \
	$(GO_TEST) -count=1 -timeout 60m -run '^$$' -bench . -benchtime 1x ./bench/$(1) $(BENCH_ARGS)

bench-callers: build need-node ## Measure token checks under a cache lease in each SDK, what such callers cost a node, and the pytest fixture
	@$(NEED) jar mvn python3 venv
	npm ci --prefix sdk/js
	$(call BENCH_ROWS,callers)

bench-tokens: build need-postgres ## Measure how three nodes issue and check the tokens of 100,000 people
	@$(NEED) caddy nginx strace traefik
	$(call BENCH_ROWS,tokens)

bench-costs: build ## Time every route and the heavy commands with 5,000 and 50,000 people; BENCH_ARGS="-people 5000 -only REGEXP" is a small run
	$(call BENCH_ROWS,costs)

bench-shift: build ## Measure three nodes under overload; BENCH_ARGS="-short -crowd 12 -sessions 1000 -window 2s -connections 24" is a small run
	$(call BENCH_ROWS,shift)

bench-failover: build ## Measure what callers notice when the leader dies; BENCH_ARGS="-runs 3" is a small run
	@$(NEED) nginx
	$(call BENCH_ROWS,failover)

bench-compact: build ## Measure a compaction of a million users under load; BENCH_ARGS="-crowd 20000" sets another size
	$(call BENCH_ROWS,compact)

bench-ldap: build ## Measure the LDAP server with many people, and beside slapd
	@$(NEED) slapd
	$(call BENCH_ROWS,ldap)

bench-radius: build ## Measure the RADIUS server beside FreeRADIUS
	@$(NEED) radius-files
	$(call BENCH_ROWS,radius)

bench-release: build ## Compare this build with release BASELINE, which is built from the git history
	rm -rf bin/last-release && mkdir -p bin/last-release
	git archive --output bin/last-release.tar $$(awk '$$1 == "$(BASELINE)" { print $$2 }' internal/test/release/releases.txt)
	tar -xf bin/last-release.tar -C bin/last-release
	go build -C bin/last-release -ldflags '-s -w -X main.version=$(BASELINE)' -o ../keystone-release ./cmd/keystone
	rm -rf bin/last-release bin/last-release.tar
	$(BENCH_LIMITS) --against bin/keystone-release --report bin/bench/release $(RELEASE_ARGS)

bench-import: need-go need-postgres ## Measure how imports scale, and the import of a CSV file and of MIGRATION_USERS people against release 0.3.0 and COPY
	$(GO_TEST) -count=1 -run '^$$' -timeout 30m -bench '^BenchmarkImport(File|Scaling)$$' -benchtime 1x ./internal/test/crash
	MIGRATION_USERS=$(MIGRATION_USERS) $(GO_TEST) -count=1 -timeout 4h -run '^$$' -bench '^BenchmarkImport$$' -benchtime 1x ./internal/test/crash

bench-table: need-go ## Publish the main results of bench-tokens and bench-ldap in docs/performance.md and the README
	$(GO_TEST) -count=1 -run TestPageOfPerformance ./bench/limits -update -reports '$(CURDIR)/bin/bench'

##@ Tools
.PHONY: help clean need-go need-cc need-engine need-postgres need-slapd need-node need-browser need-tools

help: ## List the targets
	@awk -F ':.*## ' '/^##@ / { printf "%s%s\n", gap, substr($$0, 5); gap = "\n" } \
	  /^[a-z-]+:.*## / { printf "  make %-18s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

clean: ## Remove what was built
	rm -rf bin coverage.out

need-go:
	@command -v go >/dev/null || { \
	  echo "Go is missing: install Go 1.26 or later from https://go.dev/dl and put it on the PATH." >&2; exit 1; }
	@version=$$(go env GOVERSION 2>/dev/null | sed -nE 's/^go1\.([0-9]+).*/\1/p'); \
	  case "$$version" in \
	    "") go env GOVERSION 2>&1 | grep -q devel || { \
	          echo "Go is too old, or cannot fetch the toolchain that go.mod names: install Go 1.26 or later from https://go.dev/dl." >&2; exit 1; } ;; \
	    *)  [ "$$version" -ge 26 ] || { \
	          echo "Go 1.$$version is too old: install Go 1.26 or later from https://go.dev/dl." >&2; exit 1; } ;; \
	  esac

need-cc: need-go
	@command -v "$$(go env CC)" >/dev/null || { \
	  echo "A C compiler is missing, which the race detector needs: install gcc or clang, or run make test, which needs none." >&2; exit 1; }

need-engine:
	@[ -n "$$CHECK_DOCKER_HOST$$CHECK_KUBE_CONTEXT" ] || { \
	  echo "Name a Docker engine in CHECK_DOCKER_HOST, such as unix:///var/run/docker.sock, or a kubectl context in CHECK_KUBE_CONTEXT." >&2; exit 1; }

need-postgres: ## Install the PostgreSQL server that the tests use, unless there is one
	@sh internal/test/testpostgres/install.sh

need-slapd: ## Install the OpenLDAP server that the tests use, unless there is one
	@$(NEED) slapd || echo "Without it, the tests with LDAP are skipped." >&2

need-node:
	@command -v npm >/dev/null || { echo "npm is missing: install Node.js 20.19 or later from https://nodejs.org." >&2; exit 1; }

need-browser: need-node
	@[ -n "$$CHROMIUM" ] || $(NEED) chromium-headless-shell || internal/test/interop/chromium.sh >/dev/null
	npm ci --silent --no-audit --no-fund --prefix web/pages/check

need-tools: need-cc need-node need-postgres ## Install every program that `make check` uses
	@$(NEED) buildah caddy certutil chromedriver curl dpkg-deb etcd gitea gnutls-cli helm ip iptables keepalived kube-apiserver ldapsearch linux-files nginx openssl perl-ldap pgbouncer python3 radius-files rpm rsyslogd slapd ssh-keygen strace systemd-analyze test-chronyd traefik

# The linters of `make lint`: few, and each for mistakes that have cost something elsewhere.
# A finding is either mended or excused on its line with `//nolint:name // reason`.
version: "2"

run:
  build-tags: [artifacts, clusters, containers, machine, system]
  timeout: 90m

linters:
  default: none
  enable:
    - bodyclose   # a leaked body holds a connection
    - errcheck
    - errorlint   # == on wrapped errors works until somebody wraps them
    - forbidigo
    - gosec
    - govet
    - ineffassign
    - misspell
    - nolintlint  # an excuse without a reason, or for nothing
    - revive
    - staticcheck
    - unused

  settings:
    errcheck:
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (*os.File).Close
        - (net.Conn).Close
        - (net.Listener).Close
        - (io.Closer).Close
        - (io.ReadCloser).Close
        - (*go.etcd.io/bbolt.Tx).Rollback
        - os.Remove
        - os.RemoveAll
    forbidigo:
      analyze-types: true
      # The rules hold for package fsm only, see the exclusions below. internal/test/archtest checks the
      # rest of what makes a state machine deterministic.
      forbid:
        - pattern: ^time\.(Now|Since|Until|After|AfterFunc|Tick|NewTimer|NewTicker|Sleep)$
          msg: a command carries its time, so that every node comes to the same state
        - pattern: ^rand\.
          pkg: ^(math/rand|math/rand/v2|crypto/rand)$
          msg: a command carries what is random, so that every node comes to the same state
        - pattern: ^os\.(Getenv|LookupEnv|Environ|Hostname)$
          msg: the environment differs between nodes
        - pattern: ^net\.
          pkg: ^net$
          msg: applying a command must not wait for the network
    gosec:
      excludes:
        - G104 # errcheck says the same, with exceptions
        - G115 # conversions between integer types: mostly lengths and times that are bounded elsewhere
        - G204 # a process is started with arguments that we make
        - G304 # the operator names the files that are opened
        - G407 # mistakes the nil that cipher.NewGCMWithRandomNonce asks for for a fixed nonce
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: exported
        - name: package-comments
        - name: context-as-argument
        - name: error-naming
        - name: error-strings
        - name: errorf
        - name: indent-error-flow
        - name: receiver-naming
        - name: superfluous-else
        - name: unexported-return
        - name: var-naming
          arguments:
            - []
            - []
            - - skip-package-name-checks: true
    staticcheck:
      checks: ["all", "-ST1000", "-ST1003", "-ST1016", "-ST1020", "-ST1021", "-ST1022", "-QF*"]

  exclusions:
    rules:
      - path-except: ^fsm/[^/]*\.go$
        linters: [forbidigo]
      - path: _test\.go$
        linters: [errcheck, errorlint, forbidigo, gosec, bodyclose]
      - path: ^internal/test/test(bench|cluster|import|login|node|source|state)/
        linters: [errcheck, errorlint, gosec, bodyclose]

formatters:
  enable: [gofumpt, goimports]
  settings:
    goimports:
      local-prefixes: [github.com/keystone-auth/keystone]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0

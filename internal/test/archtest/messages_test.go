package archtest_test

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/need"
)

// mayReadMessages lists the files that may look at the words of a message, and whose messages those are.
var mayReadMessages = map[string]string{
	"cmd/keystone/internal/serve/logging.go": "the log, whose messages never change",
	"web/pages/language.go":                  "translations, to check their placeholders",
	"web/pages/texts.go":                     "translations, to fill their placeholders",

	// Libraries and programs without error types.
	"cluster/mux.go": "crypto/tls",
	"cmd/keystone/internal/config/configfile.go": "yaml",
	"httpapi/engine/largeheaders.go":             "fasthttp",
	"importer/postgres/errors.go":                "pgx",
	"importer/postgres/dial.go":                  "PgBouncer",
	"importer/mapping/mapping.go":                "yaml",
	"internal/crypto/certfile/pair.go":           "the decryption of private keys",
	"internal/identity/federation/identity.go":   "go-oidc",
	"internal/node/applyfile/file.go":            "yaml",
	"internal/notify/mail/smtpauth.go":           "the SMTP client",
	"internal/ops/certs/logging.go":              "certmagic",
}

var (
	messageText = regexp.MustCompile(`(\.Error\(\)|\b([mM]essage|Description|[rR]emedy|Summary|[eE]xplanation|sentence))\)*$|^messageOf\(`)
	reasonText  = regexp.MustCompile(`\b([rR]eason|[nN]ote|[pP]roblem|Result|description|text|said|why)$`) // may also be a code, or input
	phrase      = regexp.MustCompile(`["\x60].*[a-z]{2} [a-z]`)
	wordSearch  = regexp.MustCompile(`^strings\.(Contains|Index|EqualFold|Cut|Replace|ReplaceAll|(Has|Cut|Trim)(Prefix|Suffix))$`)
	regexSearch = regexp.MustCompile(`\.(Match|Find|FindAll)String`)
	quotedWord  = regexp.MustCompile(`["\x60].*[a-z]{2}`)
)

// comparesWords tells whether text is a message, and words is a part of one.
func comparesWords(text, words ast.Expr) bool {
	t, w := types.ExprString(text), types.ExprString(words)
	return (messageText.MatchString(t) && quotedWord.MatchString(w)) || (reasonText.MatchString(t) && phrase.MatchString(w))
}

func readsMessage(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.BinaryExpr:
		return (n.Op == token.EQL || n.Op == token.NEQ) && (comparesWords(n.X, n.Y) || comparesWords(n.Y, n.X))
	case *ast.SwitchStmt:
		for _, clause := range n.Body.List {
			for _, value := range clause.(*ast.CaseClause).List {
				if n.Tag != nil && comparesWords(n.Tag, value) {
					return true
				}
			}
		}
	case *ast.CallExpr:
		function := types.ExprString(n.Fun)
		ofMessage := len(n.Args) > 0 && messageText.MatchString(types.ExprString(n.Args[0]))
		if wordSearch.MatchString(function) && len(n.Args) > 1 {
			_, isNamed := n.Args[1].(*ast.Ident)
			return comparesWords(n.Args[0], n.Args[1]) || (ofMessage && isNamed)
		}
		return ofMessage && regexSearch.MatchString(function)
	}
	return false
}

func TestNoCodeReadsMessages(t *testing.T) {
	need.FullRun(t, "inspects all of the source")

	for _, f := range sources(t) {
		if f.isTest() || strings.HasPrefix(f.name, "internal/test/") || mayReadMessages[f.name] != "" {
			continue
		}

		for node := range ast.Preorder(f.tree) {
			if readsMessage(node) {
				t.Errorf("%s:%d depends on the words of a message: use errors.Is or an iam.Rule", f.name, f.line(node.Pos()))
			}
		}
	}
}

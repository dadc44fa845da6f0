package archtest_test

import "slices"

const module = "github.com/keystone-auth/keystone/"

// rule is a row of the dependency table: what one folder of the module, with all below it, may import.
type rule struct {
	name     string
	packages []string // the packages that it may import
	libs     []string // the libraries that it may import beside the standard one, with all below them
	why      string
}

// anything in place of a list allows every package or library.
const anything = "*"

// What is common to several rows.
var (
	domain   = []string{"internal/iam"}
	useCases = []string{"internal/iam", "internal/secret", "internal/token", "internal/ratelimit", "internal/ratelimit/quorum", "store", "fsm", "internal/view", "internal/access", "internal/access/claims", "internal/state", "internal/typed"}
)

// mounts may import this, beside the use cases that they serve.
var mounts = []string{"internal/typed", "api", "internal/resource", "internal/state", "internal/access", "internal/access/claims", "internal/iam", "store", "fsm", "internal/login", "internal/accounts", "internal/oauth", "httpapi/engine", "httpapi/render"}

// table is who may know whom, from the bottom to the top. Test code may import more.
var table = append([]rule{
	{
		name: "internal/lazyregexp",
		why:  "it only puts off the compiling of an expression, whoever needs it",
	},
	{
		name: "internal/iam", packages: []string{"internal/lazyregexp"},
		why: "every package speaks its words, so what it imports everybody imports",
	},
	{
		name: "api",
		why:  "the wire shapes stand alone, so that the wire and the disk can change apart",
	},

	{
		name: "internal/secret", packages: domain,
		libs: []string{"golang.org/x/crypto", "golang.org/x/text", "github.com/go-crypt/x", "github.com/go-json-experiment/json"},
		why:  "passwords, digests and sealing need crypto libraries and no idea of who asks; Keycloak's hashes are JSON",
	},
	{
		name: "internal/token", packages: domain,
		libs: []string{"github.com/golang-jwt/jwt/v5", "github.com/go-jose/go-jose/v4", "github.com/go-json-experiment/json"},
		why:  "the only package that sees golang-jwt; claims are read with the strict JSON decoder first",
	},
	{
		name: "internal/ratelimit", packages: domain,
		libs: []string{"github.com/maypok86/otter/v2"},
		why:  "counting requests needs a bounded memory and nothing else",
	},
	{name: "internal/plural", why: "servers and commands write counts in the same way"},
	{
		name: "internal/typed", libs: []string{"golang.org/x/text"},
		why: "what people mean by what they type is the same at every entrance",
	},
	{
		name: "internal/settings", packages: []string{"internal/typed", "internal/iam", "internal/ratelimit"},
		why: "the command line reads them and the API changes them, by the same names and rules",
	},
	{
		name: "internal/lease",
		why:  "the rules of leases know no network, no log and no clock, so that a simulation can run them as they are",
	},
	{
		name: "internal/ratelimit/quorum", packages: []string{"internal/iam", "internal/ratelimit"},
		why: "how nodes count together is decided without a network, so that its tests can tear one apart",
	},

	{
		name: "internal/textfile", libs: []string{"golang.org/x/text"},
		why: "how Windows saves a text is the same for certificates, secrets and metadata",
	},
	{
		name: "internal/certfile", packages: []string{"internal/textfile"},
		libs: []string{"software.sslmate.com/src/go-pkcs12", "github.com/youmark/pkcs8"},
		why:  "certificates and keys come in the same forms, whatever they are for",
	},
	{
		name: "internal/sshkey", packages: []string{"internal/iam", "internal/textfile"}, libs: []string{"golang.org/x/crypto/ssh"},
		why: "the server and the command line read keys and revocation lists alike",
	},
	{
		name: "internal/accountstate", libs: []string{"github.com/go-asn1-ber/asn1-ber"},
		why: "files and live directories must keep out the same people",
	},
	{
		name: "internal/importfile", packages: []string{"internal/accountstate", "internal/typed", "api", "internal/iam", "internal/secret", "internal/textfile"},
		libs: []string{"golang.org/x/text/unicode/norm", "github.com/go-json-experiment/json", "github.com/go-ldap/ldap/v3", "github.com/xuri/excelize/v2", "go.yaml.in/yaml/v3"},
		why:  "the command line and the upload read files alike, so it knows neither; the LDAP library compares distinguished names",
	},
	{
		name: "internal/outbound", packages: []string{"internal/lazyregexp", "internal/textfile"}, libs: []string{"golang.org/x/net"},
		why: "which addresses may be reached does not depend on what is sent there",
	},

	{
		name: "internal/saml", packages: []string{"internal/certfile", "internal/iam", "internal/textfile"},
		libs: []string{"golang.org/x/text/encoding/charmap", "github.com/beevik/etree", "github.com/russellhaering/goxmldsig"},
		why:  "the only package that sees XML; what messages say does not depend on who keeps keys and sessions",
	},

	{
		name: "internal/boltfile", libs: []string{"go.etcd.io/bbolt"},
		why: "the state and the log need the same checksums, and only this package knows bbolt's pages",
	},
	{
		name: "internal/fastcbor", libs: []string{"github.com/fxamacker/cbor/v2"},
		why: "reflection on each field was a sixth of a refresh, and the unsafe code that avoids it stays in one place",
	},
	{
		name: "store", packages: []string{"internal/iam", "internal/boltfile", "internal/fastcbor"},
		libs: []string{"go.etcd.io/bbolt", "github.com/tidwall/btree", "github.com/fxamacker/cbor/v2", "golang.org/x/text/unicode/norm"},
		why:  "rows on disk, whoever writes them, an ordered map with cheap copies for those that are on their way there, and searches for names in any Unicode form",
	},
	{
		name: "internal/access", packages: []string{"internal/iam", "store"},
		why: "commands and protocols ask the same rules, so these know nothing but the state",
	},
	{
		name: "internal/access/claims", packages: []string{"internal/iam", "internal/access", "store"},
		why: "what an application learns does not depend on the protocol that tells it",
	},
	{
		name: "fsm", packages: []string{"internal/iam", "store", "internal/access"},
		libs: []string{"github.com/hashicorp/raft", "github.com/fxamacker/cbor/v2"},
		why:  "every node must come to the same state, so whatever could differ between nodes stays out",
	},
	{
		name: "internal/state", packages: []string{"internal/iam", "internal/access", "internal/lease", "store", "fsm"},
		why: "services read, catch up and propose through it, and so know nothing of the cluster",
	},
	{
		name: "internal/view", packages: []string{"internal/lease", "internal/access", "internal/access/claims", "internal/iam", "store", "internal/token", "internal/secret"},
		libs: []string{
			"github.com/puzpuzpuz/xsync/v4", "github.com/go-json-experiment/json",
		},
		why: "the hot path reads what was committed and does not know how that came about",
	},

	{
		name: "cluster", packages: []string{"internal/boltfile", "internal/iam", "internal/secret", "store", "fsm", "internal/lease"},
		libs: []string{
			"github.com/hashicorp/raft", "github.com/hashicorp/raft-boltdb/v2", "github.com/hashicorp/go-msgpack/v2", "github.com/hashicorp/memberlist",
			"github.com/hashicorp/raft-autopilot", "github.com/hashicorp/go-hclog", "github.com/hashicorp/go-metrics",
			"github.com/valyala/fasthttp", "github.com/fxamacker/cbor/v2", "go.etcd.io/bbolt",
			"golang.org/x/sync", "golang.org/x/sys",
		},
		why: "replication carries commands and does not know what they are for; identities come from the cluster secret",
	},
	{
		name: "internal/leader", packages: []string{"internal/iam", "internal/secret", "internal/token", "store", "fsm"},
		libs: []string{"golang.org/x/sync"},
		why:  "the leader's own duties are proposals like anybody else's, made through an fsm.Proposer",
	},

	{
		name: "internal/certs", packages: []string{"internal/certfile", "internal/textfile", "internal/iam", "internal/secret", "store", "fsm"},
		libs: []string{"github.com/caddyserver/certmagic", "github.com/mholt/acmez/v3", "go.uber.org/zap"},
		why:  "the certificate of the API lies in files, or in the state, where it is sealed and proposed like a signing key; it speaks TLS below HTTP",
	},

	{
		name: "internal/vault", packages: []string{"internal/state", "internal/iam", "internal/secret", "store", "fsm"},
		why: "who keeps a secret in the state needs its key, whatever the secret opens",
	},
	{
		name: "internal/authority", packages: []string{"internal/vault", "internal/iam", "internal/secret", "store", "fsm"},
		why: "it issues the certificates of the LDAP and RADIUS listeners, and knows neither protocol",
	},
	{
		name: "internal/federation", packages: append(useCases, "internal/accountstate", "internal/outbound", "internal/saml", "internal/vault"),
		libs: []string{"github.com/coreos/go-oidc/v3", "golang.org/x/oauth2", "github.com/go-ldap/ldap/v3", "github.com/go-asn1-ber/asn1-ber"},
		why:  "other services are asked who somebody is, and what follows from the answer is decided elsewhere",
	},
	{
		name: "internal/mfa", packages: append(useCases, "internal/vault"),
		libs: []string{"github.com/go-webauthn/webauthn", "github.com/pquerna/otp", "github.com/boombuler/barcode"},
		why:  "what a second factor is and how it is checked does not depend on who logs in where",
	},
	{
		name: "web",
		why:  "files that are embedded",
	},
	{
		name: "web/pages", packages: []string{"web", "internal/textfile"},
		libs: []string{"github.com/a-h/templ", "golang.org/x/text/language", "golang.org/x/text/feature/plural", "github.com/go-json-experiment/json"},
		why:  "view models in, HTML out: what a page shows is decided by who calls it",
	},
	{
		name: "internal/mail", packages: append(useCases, "internal/outbound", "web/pages"),
		libs: []string{"github.com/go-json-experiment/json", "github.com/wneessen/go-mail", "golang.org/x/oauth2"},
		why:  "it delivers email and text messages, whose wording is in the catalog of the pages, and does not decide who gets them",
	},
	{
		name: "internal/login", packages: append(useCases, "internal/vault", "internal/mfa", "internal/mail", "internal/federation", "web/pages"),
		libs: []string{"golang.org/x/sync", "golang.org/x/text/unicode", "golang.org/x/text/secure/precis", "golang.org/x/text/language", "github.com/mtibben/confusables"},
		why:  "proving who somebody is needs a proposer and readers, but neither HTTP nor the cluster; its emails are worded in the catalog of the pages",
	},
	{
		name: "internal/accounts", packages: append(useCases, "internal/sshkey", "internal/login", "internal/mail", "internal/mfa", "internal/federation", "web/pages"),
		libs: []string{"github.com/FastFilter/xorfilter", "golang.org/x/text/unicode"},
		why:  "accounts change by the same rules whatever the protocol; passwords are checked by login",
	},
	{
		name: "internal/events", packages: domain,
		why: "it hands entries on and knows neither the store nor HTTP",
	},
	{
		name: "internal/audit", packages: append(useCases, "api"),
		why: "it writes through a proposer and reads the store; entries look alike in the API, in exports and in webhooks",
	},
	{
		name: "internal/streams", packages: append(useCases, "api", "internal/outbound", "internal/vault", "internal/login", "internal/audit"),
		libs: []string{"github.com/go-json-experiment/json"},
		why:  "what receivers are told lies in the audit log, and only the leader sends it; requests are JSON",
	},
	{
		name: "internal/resource", packages: append(useCases, "internal/certfile", "api", "internal/settings", "internal/federation", "internal/saml", "internal/streams", "internal/vault"),
		libs: []string{"filippo.io/age", "golang.org/x/sync", "github.com/go-json-experiment/json", "golang.org/x/text/unicode/norm"},
		why:  "every way to change the configuration asks it, so it knows no protocol",
	},
	{
		name: "internal/importmerge", packages: append(useCases, "api", "internal/sshkey", "internal/accounts", "internal/resource"),
		why: "how imported rows merge with stored ones does not depend on how they arrive",
	},
	{
		name: "internal/loss", packages: []string{"api", "internal/iam", "internal/access", "store"},
		why: "it compares two states by the rules of package access, whoever has planned the change",
	},
	{
		name: "internal/site", packages: append(useCases, "api", "internal/settings", "internal/loss", "internal/outbound", "internal/plural", "internal/resource", "internal/vault"),
		libs: []string{"filippo.io/age", "github.com/klauspost/compress", "github.com/go-json-experiment/json"},
		why:  "feeds and reports are the same bytes in a file and on a link, encrypted and compressed as backups are; a center refuses in JSON",
	},
	{
		name: "internal/apply", packages: []string{"api", "internal/iam", "internal/access", "internal/accounts", "internal/loss", "internal/plural", "internal/site", "internal/resource", "internal/state", "store", "fsm"},
		libs: []string{"github.com/go-json-experiment/json"},
		why:  "a whole configuration is many changes by the rules of package resource, whatever file it came from",
	},
	{
		name: "internal/oauth", packages: append(useCases, "api", "internal/resource", "internal/login", "internal/outbound"),
		libs: []string{"golang.org/x/sync", "github.com/go-json-experiment/json"},
		why:  "the grants run without HTTP and without a cluster; a password grant is a login; signed introspection answers hold JSON",
	},
	{
		name: "internal/sshca", packages: append(useCases, "internal/oauth", "internal/sshkey", "internal/vault"), libs: []string{"golang.org/x/crypto/ssh"},
		why: "it signs what the state machine has admitted after a device grant, and knows no HTTP",
	},
	{
		name: "internal/signin", packages: append(useCases, "internal/login", "internal/accounts", "internal/oauth", "internal/federation", "internal/saml", "internal/vault"),
		libs: []string{"github.com/go-json-experiment/json", "golang.org/x/net/publicsuffix"},
		why:  "what comes next in a login is decided without HTML and HTTP; the parameter claims is JSON",
	},
	{
		name: "internal/scim", packages: append(useCases, "internal/typed", "api", "internal/login", "internal/accounts", "internal/resource"),
		libs: []string{"github.com/scim2/filter-parser/v2", "github.com/go-json-experiment/json", "golang.org/x/sync"},
		why:  "what a directory calls a user or a group is an account or a role, whatever serves HTTP",
	},
	{
		name: "internal/doctor", packages: []string{"internal/token", "api", "internal/iam", "internal/access", "internal/view", "store"},
		why: "it only reads, and the console and the command line show the same findings",
	},
	{
		name: "internal/outbox", packages: append(useCases, "internal/outbound"),
		why: "what other servers are told lies in the store, and only the leader sends it",
	},

	{
		name: "internal/radius", libs: []string{"golang.org/x/crypto/md4", "golang.org/x/sys"},
		why: "it speaks RADIUS and EAP, and knows nothing about accounts",
	},
	{
		name: "internal/radiusauth", packages: []string{"internal/radius", "internal/login", "internal/state", "internal/view", "internal/access", "internal/access/claims", "internal/iam", "store", "fsm"},
		why: "it answers the RADIUS server's questions from the clients and accounts",
	},
	{
		name: "internal/ldapserver", libs: []string{"golang.org/x/text/unicode/norm"},
		why: "it speaks LDAP, and knows nothing about accounts",
	},
	{
		name: "internal/ldaptree", packages: append([]string{"internal/ldapserver", "internal/login", "internal/accounts", "internal/oauth"}, useCases...),
		why: "it shows accounts as LDAP entries, and leaves every decision about access to the services",
	},
	{
		name: "internal/ldapsettings", packages: []string{"api", "internal/ldaptree"},
		why: "it writes the names of a tree in the terms of other applications",
	},
	{
		name: "internal/linuxsettings", packages: []string{"api", "internal/iam", "internal/ldapsettings"},
		why: "it writes the files of a Linux host, and reads no state",
	},
	{
		name: "internal/hosted", packages: []string{"api", "internal/sshkey", "internal/authority", "internal/site", "internal/access", "internal/typed", "internal/state", "internal/iam", "store", "fsm", "internal/login", "internal/accounts", "internal/mfa", "internal/oauth", "internal/signin", "internal/federation", "internal/saml", "internal/audit", "web", "web/pages"},
		libs: []string{"golang.org/x/text/unicode/norm"},
		why:  "forms and cookies in, pages out, whatever serves HTTP",
	},
	{
		name: "internal/proxyconfig", packages: []string{"api", "internal/iam", "internal/signin"},
		why: "clients and addresses in, text out, for the command line, the console and the samples",
	},
	{
		name: "httpapi/engine", packages: append(useCases, "api", "internal/lease", "internal/login", "internal/oauth", "internal/audit"),
		libs: []string{"github.com/valyala/fasthttp", "github.com/fasthttp/router", "github.com/go-json-experiment/json", "github.com/prometheus"},
		why:  "HTTP in, HTTP out, whatever the operation",
	},
	{
		name: "httpapi/openapi", packages: []string{"api", "internal/iam", "httpapi/engine"},
		libs: []string{"github.com/valyala/fasthttp", "github.com/go-json-experiment/json"},
		why:  "the document follows from routes and types",
	},
	{
		name: "httpapi/render", packages: []string{"api", "internal/accounts", "internal/access", "internal/iam", "store", "fsm", "internal/login", "internal/oauth", "internal/signin", "httpapi/engine"},
		why: "rows in, wire types out, for several mounts",
	},
	{
		name: "httpapi/tokenapi", packages: append(mounts, "internal/lease", "internal/token", "internal/view", "internal/signin", "internal/hosted"),
		libs: []string{"github.com/valyala/fasthttp", "github.com/go-json-experiment/json"},
		why:  "a mount knows its use cases and no other mount",
	},
	{
		name: "httpapi/account", packages: append(mounts, "internal/site", "internal/signin"),
		libs: []string{"github.com/go-json-experiment/json"},
		why:  "a mount knows its use cases and no other mount; what browsers say about passkeys is JSON",
	},
	{
		name: "httpapi/admin", packages: append(mounts, "internal/sshca", "internal/ldaptree", "internal/ldapsettings", "internal/linuxsettings", "internal/authority", "internal/proxyconfig", "internal/site", "internal/importmerge", "internal/apply", "internal/doctor", "internal/importfile", "internal/textfile", "httpapi/openapi", "internal/signin", "internal/saml", "internal/streams", "internal/audit", "internal/secret", "internal/settings", "internal/view"),
		libs: []string{"github.com/go-json-experiment/json"},
		why:  "a mount knows its use cases and no other mount",
	},
	{
		name: "httpapi/signalapi", packages: append(mounts, "internal/streams", "internal/token", "internal/view"),
		libs: []string{"github.com/valyala/fasthttp", "github.com/go-json-experiment/json"},
		why:  "a mount knows its use cases and no other mount; receivers may send members that nobody knows",
	},
	{
		name: "httpapi/sshapi", packages: append(mounts, "internal/hosted", "internal/sshca"),
		why: "a mount knows its use cases and no other mount",
	},
	{
		name: "httpapi/scimapi", packages: append(mounts, "internal/scim"),
		libs: []string{"github.com/valyala/fasthttp", "github.com/go-json-experiment/json"},
		why:  "a mount knows its use cases and no other mount",
	},
	{
		name: "httpapi/pages", packages: append(mounts, "internal/signin", "internal/hosted", "web"),
		libs: []string{"github.com/valyala/fasthttp"},
		why:  "a mount knows its use cases and no other mount",
	},
	{
		name: "httpapi/live", packages: append(mounts, "internal/audit", "internal/events"),
		libs: []string{"github.com/valyala/fasthttp", "github.com/fasthttp/websocket", "github.com/go-json-experiment/json"},
		why:  "a mount knows its use cases and no other mount",
	},
	{
		name: "docs",
		why:  "only files",
	},
	{
		name: "internal/docsite", packages: []string{"docs", "web"},
		libs: []string{"github.com/yuin/goldmark"},
		why:  "pages are made of text and the shared stylesheet",
	},
	{
		name: "httpapi/platform", packages: []string{"api", "internal/iam", "internal/secret", "internal/docsite", "httpapi/engine", "web"},
		libs: []string{"github.com/valyala/fasthttp", "github.com/prometheus"},
		why:  "monitors are told of the node, and readers get embedded files",
	},
	{
		name: "httpapi",
		packages: []string{
			"api", "internal/iam", "internal/secret", "internal/ratelimit", "fsm", "internal/doctor", "internal/hosted", "internal/events", "internal/streams",
			"httpapi/engine", "httpapi/openapi", "httpapi/tokenapi", "httpapi/account", "httpapi/admin", "httpapi/pages", "httpapi/live", "httpapi/platform", "httpapi/scimapi", "httpapi/signalapi", "httpapi/sshapi", "internal/sshca", "internal/scim", "internal/resource", "internal/site",
		},
		libs: []string{"github.com/prometheus"},
		why:  "it lists the mounts",
	},

	{
		name: "internal/backup", packages: []string{"internal/textfile", "internal/iam", "internal/access", "internal/secret", "internal/token", "store", "fsm", "cluster"},
		libs: []string{"filippo.io/age", "github.com/klauspost/compress", "github.com/hashicorp/raft"},
		why:  "it copies the state, encrypts copies, and begins a cluster from one, for which it must know what a node keeps on disk",
	},
	{
		name: "internal/applyfile", packages: []string{"api", "internal/lazyregexp", "internal/settings", "internal/textfile", "httpapi/openapi"},
		libs: []string{"go.yaml.in/yaml/v3", "github.com/go-json-experiment/json"},
		why:  "the command line and a starting node read the same file, whose members and schema are those of the API",
	},
	{
		name: "client/internal/bearer",
		why:  "the middleware of client and of client/verify refuse requests in the same way, and neither may bring the other",
	},
	{
		name: "client/verify", packages: []string{"internal/iam", "internal/token", "client/internal/bearer"},
		why: "others import it to check tokens by the rules of the nodes, so it brings next to nothing",
	},
	{
		name: "client", packages: []string{"api", "client/internal/bearer"},
		libs: []string{"github.com/valyala/fasthttp", "github.com/go-json-experiment/json"},
		why:  "what speaks to the API from outside sees no more than the API",
	},
	{
		name: "bench/fill", packages: []string{"internal/iam", "internal/secret", "internal/token", "store"},
		why: "it writes rows into the file of a node that stands still, past the log and its rules",
	},
	{
		name: "bench/limits", packages: []string{anything}, libs: []string{anything},
		why: "it measures the parts against what they are made of, so it knows all of them",
	},
	{
		name: "bench", packages: []string{"api", "client", "internal/textfile"},
		libs: []string{"github.com/HdrHistogram/hdrhistogram-go", "golang.org/x/sync", "github.com/valyala/fasthttp"},
		why:  "a load generator that measures the API from outside; fasthttp reads answers with the least work",
	},
	{
		name: "importer", packages: []string{"internal/textfile", "api", "client", "internal/access", "internal/iam", "internal/importfile", "internal/resource", "internal/secret", "store"},
		libs: []string{"github.com/jackc/pgx/v5", "github.com/jackc/pglogrepl", "github.com/pressly/goose/v3", "golang.org/x/sync", "go.yaml.in/yaml/v3"},
		why:  "rows go in through the API, from tables or from the log of a database; the store is only read, for the export, whose tables goose makes; a mapping is YAML, as the settings are; secret tells what is kept of a hash",
	},
	{
		name: "importer/fill", libs: []string{"github.com/jackc/pgx/v5"},
		why: "it makes a database for tests and measurements, and knows no more of Keystone than people do who have one",
	},

	{
		name: "internal/node", packages: []string{anything}, libs: []string{anything},
		why: "it wires one node out of the other packages",
	},
	{
		name: "cmd", packages: []string{anything}, libs: []string{anything},
		why: "it puts the parts together",
	},
	{
		name: "deploy", packages: []string{},
		why: "it holds files for other programs, and tests that compare them with the documents",
	},
}, slices.Concat(testHelpers, suites)...)

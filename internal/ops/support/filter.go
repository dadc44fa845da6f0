package support

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/text/lazyregexp"
)

// omitted stands for a value that the filter has left out.
const omitted = "[omitted]"

// Filter decides what goes into a bundle.
type Filter struct {
	Phrases Phrases
	// WithNames also keeps names, addresses and the whole text of errors.
	WithNames bool
	// Scrub masks tokens and keys in the texts that WithNames keeps.
	Scrub func(string) string
}

// fields lists the fields of a JSON document that may stay, besides numbers and booleans. Each list has spaces between its names.
type fields struct {
	safe     string // fields with codes, times, the names and addresses of nodes, or objects with further fields
	prose    string // fields with sentences, which may quote a name
	personal string // fields that stay only with WithNames
}

var (
	statusFields = fields{
		safe: `cluster_id leader nodes name id address http role state version state_hash disk_encryption other_settings started_at down_since
			clock damaged_copies lost_changes compaction last_at copies epoch raised_at unconfirmed_date from to shared_address local_time slowdown`,
		prose:    "trouble error problem device_problem",
		personal: "reason certificate_name ldap_urls",
	}
	findingFields = fields{safe: "code severity manual", prose: "summary remedy", personal: "command subjects"}
	logFields     = fields{
		safe:     "time level node member part version signal endpoint code cause protocol advertise http cluster phases",
		prose:    "msg error detail reason",
		personal: "user user_id client client_id provider stream ip address peer proxy server device station to from name names file folder data kept request_id stack",
	}
)

func listed(names, name string) bool { return slices.Contains(strings.Fields(names), name) }

var fieldName = lazyregexp.New(`^[a-z][a-z0-9_-]{0,40}$`)

func (f Filter) object(in map[string]any, allowed fields) map[string]any {
	out := map[string]any{}
	for name, value := range in {
		if fieldName.MatchString(name) {
			out[name] = f.field(name, value, allowed)
		}
	}
	return out
}

func (f Filter) field(name string, value any, allowed fields) any {
	switch v := value.(type) {
	case nil, bool, json.Number:
		return v
	case []any:
		out := make([]any, len(v))
		for i := range v {
			out[i] = f.field(name, v[i], allowed)
		}
		return out
	case map[string]any:
		if listed(allowed.safe, name) {
			return f.object(v, allowed)
		}
	case string:
		switch {
		case listed(allowed.safe, name):
			return v
		case listed(allowed.prose, name):
			return f.prose(v)
		case listed(allowed.personal, name):
			return f.personal(v)
		}
	}
	return omitted
}

func (f Filter) prose(text string) string {
	if f.WithNames {
		return f.personal(text)
	}
	return f.Phrases.keepOwn(text)
}

// anyURL has the scheme and the host as groups. Every other part may be a credential, as in the URL of a webhook.
var anyURL = lazyregexp.New(`(\w://)(?:[^\s"/]*@)?([^\s"/?#]*)[^\s"]*`)

func (f Filter) personal(text string) string {
	if !f.WithNames {
		return omitted
	}
	return anyURL().ReplaceAllString(f.Scrub(text), "$1$2")
}

// parseObject returns nil unless the text is a JSON object.
func parseObject(text string) (object map[string]any) {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&object) != nil {
		return nil
	}
	return object
}

// document filters a struct of package api.
func (f Filter) document(value any, allowed fields) map[string]any {
	encoded, _ := json.Marshal(value) // it was read from JSON
	return f.object(parseObject(string(encoded)), allowed)
}

// stackFrame is a line of a crash report in a released program, whose paths are those of Go packages.
var stackFrame = lazyregexp.New(`^\s+((?:github\.com|go\.etcd\.io|runtime)/[\w./@-]+\.go:\d+)`)

// logLine filters one line of a log. A line without fields is never kept whole, unless it is the error that ended the program.
func (f Filter) logLine(line string) map[string]any {
	if object := parseObject(line); object["msg"] != nil {
		out := f.object(object, logFields)
		if text, _ := object["msg"].(string); f.Phrases.has(text) { // however short it is, a message is never just a name
			out["msg"] = text
		}
		return out
	}

	if frame := stackFrame().FindStringSubmatch(line); frame != nil {
		return map[string]any{"frame": frame[1]}
	}

	if strings.HasPrefix(line, "keystone: ") {
		if f.WithNames {
			return map[string]any{"text": f.personal(line)}
		}
		return map[string]any{"text": f.Phrases.replaceForeign(line, f.Phrases.keepOwnWords)}
	}
	return map[string]any{"text": f.Phrases.keepOwn(line)}
}

// quantity matches numbers, durations and rates. A phone number is too long for it.
var quantity = lazyregexp.New(`^(\d{1,6}|(\d{1,6}(ms|s|m|h|d))+|\d{1,7}/\d{0,4} ?(second|minute|hour|day)s?)$`)

const settingWords = `true false on off auto none open verified token optional required json text debug info warn warning error
	es256 rs256 hs256 eddsa starttls tls`

func (f Filter) settings(all []Setting) map[string]string {
	out := map[string]string{}
	for _, s := range all {
		isQuantity := quantity.MatchString(s.Value) && (s.Default != "" || listed(quantitiesWithoutDefault, s.Name))
		switch {
		case s.Secret:
			out[s.Name] = "[secret]"
		case s.Value == "", s.Value == s.Default, isQuantity, listed(settingWords, strings.ToLower(s.Value)), listed(safeSettings, s.Name):
			out[s.Name] = s.Value
		default:
			out[s.Name] = f.personal(s.Value)
		}
	}
	return out
}

const (
	quantitiesWithoutDefault = "KEYSTONE_MEMORY_MIB KEYSTONE_HASH_WORKERS KEYSTONE_HOLD_COMMAND_VERSION"
	safeSettings             = `KEYSTONE_NAME KEYSTONE_HTTP KEYSTONE_CLUSTER KEYSTONE_ADVERTISE KEYSTONE_INITIAL KEYSTONE_JOIN KEYSTONE_LISTENERS
		KEYSTONE_LDAP KEYSTONE_LDAPS KEYSTONE_RADIUS KEYSTONE_RADSEC KEYSTONE_IGNORE_FINDINGS KEYSTONE_TIME KEYSTONE_AUDIT_REFRESHES`
)

// safeSample matches a line of the metrics whose labels all have values that the program chooses.
var safeSample = lazyregexp.New(`^\w+(\{((endpoint|go|grant|kind|le|method|outcome|quantile|reason|result|state|status|to|type|version)="[^"]*",?)*\})? \S+\n$`)

func filterMetrics(metrics string) []byte {
	var out []byte
	for line := range strings.Lines(metrics) {
		if strings.HasPrefix(line, "# TYPE ") || safeSample.MatchString(line) {
			out = append(out, line...)
		}
	}
	return out
}

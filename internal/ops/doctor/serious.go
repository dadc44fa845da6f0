package doctor

import (
	"slices"

	"github.com/keystone-auth/keystone/api"
)

// The codes of the findings that say which nodes can reach and understand each other.
const (
	CodeNoLeader      = string(noLeader)
	CodeMixedVersions = string(mixedVersions)
	CodeNodeDown      = string(nodeDown)
)

// CodeBackupMissing is the code of the finding that there has never been a backup.
const CodeBackupMissing = string(backupMissing)

// urgency is declared by each finding: its severity, and whether it rings the alarm at /health/attention.
//
// The alarm rings for a present state that an operator can and must end. It does not ring for a past event, for an operator's choice, or
// for something that any stranger or single user can cause. If a state rings, every worse form of that state must ring too.
type urgency struct {
	severity string
	rings    bool
}

var (
	critical = urgency{severity: api.SeverityCritical, rings: true}
	warning  = urgency{severity: api.SeverityWarning, rings: true}

	urgentAdvice = urgency{severity: api.SeverityCritical}
	advice       = urgency{severity: api.SeverityWarning}
	next         = urgency{severity: api.SeverityNext}
)

// IsSerious tells whether the finding rings the alarm.
func IsSerious(f api.Finding) bool {
	return !f.Quiet && slices.ContainsFunc(texts, func(t text) bool { return t.code == code(f.Code) && t.urgency.rings })
}

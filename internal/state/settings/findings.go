package settings

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
)

func ignoredFindings() Setting {
	const maxLength = 2000
	isNoCode := func(code string) bool { return strings.Trim(code, "abcdefghijklmnopqrstuvwxyz0123456789_") != "" }
	return Setting{
		Name: "KEYSTONE_IGNORE_FINDINGS",
		Doc:  "codes of findings that cause no event, no notice and no alarm at /health/attention. The command keystone doctor still shows them",
		Want: "codes from keystone doctor with commas between them, such as backup_not_copied,no_redundancy",
		List: true,
		set: func(s *iam.Settings, value string) error {
			codes := strings.Fields(strings.ReplaceAll(value, ",", " "))
			s.IgnoredFindings = strings.Join(codes, ",")
			return refuse(len(value) > maxLength || slices.ContainsFunc(codes, isNoCode))
		},
		get: func(s *iam.Settings) string { return s.IgnoredFindings },
	}
}

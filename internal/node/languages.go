package node

import (
	"os"
	"strings"

	"github.com/keystone-auth/keystone/web/pages"
)

// languages returns the built-in languages, plus the operator's own. A faulty file is only logged, so that people can
// still sign in.
func (s *Services) languages() *pages.Languages {
	folder, log := s.config.Languages, s.config.Logger
	if folder == "" {
		return pages.Builtin()
	}

	if _, err := os.ReadDir(folder); err != nil {
		log.Warn("the folder with languages cannot be read: check KEYSTONE_LANGUAGES", "error", err,
			"detail", "Keystone cannot read the folder that holds your translations, so it uses only the built-in languages.")
		return pages.Builtin()
	}

	all, err := pages.Builtin().With(os.DirFS(folder))
	if err != nil {
		log.Warn("a language in KEYSTONE_LANGUAGES is incomplete: missing texts are shown in English", "faults", strings.Split(err.Error(), "\n"),
			"detail", "The field 'faults' lists the problems in your language files. Keystone uses a built-in text in place of each missing one. If it can't read a file at all, it skips that file.")
	}
	return all
}

package admin

import (
	"slices"

	"github.com/jedib0t/go-pretty/v6/table"

	"github.com/keystone-auth/keystone/api"
)

// This file has the output that other commands add at a site. At other clusters, it adds nothing.

// fedRows returns the table row that marks a resource as fed, which means that it comes from the center.
func fedRows(fed bool) []table.Row {
	if !fed {
		return nil
	}
	return []table.Row{{"copied from the main cluster", "yes: it can be changed only there"}}
}

// withFedColumn adds a column to the rows of a list, if any of its items is fed.
func withFedColumn[T any](header table.Row, rows []table.Row, items []T, isFed func(T) bool) table.Row {
	if !slices.ContainsFunc(items, isFed) {
		return header
	}
	for i, item := range items {
		rows[i] = append(rows[i], yes(isFed(item)))
	}
	return append(header, fedWord)
}

// fedWord is the label for a resource that comes from the center.
const fedWord = "from the main cluster"

// siteWords returns the parts of a user's state that exist only at a site.
func siteWords(u api.User) (words []string) {
	if u.Fed {
		words = append(words, fedWord)
	}
	if u.SitePassword {
		words = append(words, "site password")
	}
	return words
}

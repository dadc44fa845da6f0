package iam

import "slices"

// SecondList is what a file last said about a user who belongs to the import of another file.
type SecondList struct {
	Source        string `cbor:"1,keyasint"`
	Groups        []ID   `cbor:"2,keyasint,omitempty"`
	Disables      bool   `cbor:"3,keyasint,omitempty"`
	DisabledUntil Time   `cbor:"4,keyasint,omitempty"`
}

// maxSecondLists bounds a record. Beyond it, the list that has been unchanged for longest is forgotten.
const maxSecondLists = 20

// IsInSecondList tells whether the user has had a row in an import that they don't belong to.
func (i *Imported) IsInSecondList(source string) bool {
	return slices.ContainsFunc(i.SecondLists, func(list SecondList) bool { return list.Source == source })
}

// SecondList returns an empty list if the source has had no row about the user.
func (i *Imported) SecondList(source string) SecondList {
	for _, list := range i.SecondLists {
		if list.Source == source {
			return list
		}
	}
	return SecondList{Source: source}
}

// SetSecondList stores what a list says now. Copies of the record stay as they are.
func (i *Imported) SetSecondList(now SecondList) (isChanged bool) {
	was := i.SecondList(now.Source)
	hasSameState := was.Disables == now.Disables && was.DisabledUntil == now.DisabledUntil
	if hasSameState && slices.Equal(was.Groups, now.Groups) && i.IsInSecondList(now.Source) {
		return false
	}

	isReplaced := func(list SecondList) bool { return list.Source == now.Source }
	others := slices.DeleteFunc(slices.Clone(i.SecondLists), isReplaced)
	i.SecondLists = append(others[max(0, len(others)+1-maxSecondLists):], now)
	return true
}

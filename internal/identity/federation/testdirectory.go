package federation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/run/phase"
)

// testDirectory tries each server, and asks the first that works for the groups and the person.
func (s *Service) testDirectory(ctx context.Context, r *Report, p iam.Provider, name string) {
	defer phase.Begin(ctx, phase.Provider).End()

	d, leave, err := s.admitToDirectories(ctx, p)
	if err != nil {
		r.Add("search account", "", err)
		return
	}
	defer leave()

	working := ""
	for _, address := range p.Addresses() {
		err := s.askServer(ctx, d, address, ldapPatience, ldapPatience, (*directory).testSearch)
		s.noteServer(address, err)
		if r.Add("server "+address, "accepts the search account over TLS", err) {
			working = cmp.Or(working, address)
		}
	}

	if working == "" {
		return
	}

	if err := s.askServer(ctx, d, working, ldapPatience, 3*ldapPatience, func(d *directory) error {
		for _, g := range p.Directory.Groups {
			result, err := d.testGroup(g.DN)
			r.Add("group "+g.DN, result, err)
		}

		if name != "" {
			d.testPerson(r, name, s.Now().Std())
		} else if d.filterMatchesNobody() {
			r.Add("user filter", "", errNoMatch)
		} else if d.sampleHidesDisabled() {
			r.Add("disabled people", "", ErrHidesDisabled)
		}
		return nil
	}); err != nil {
		r.Add("server "+working, "", err)
	}
}

// testSearch finds out whether people and groups can be searched.
func (d *directory) testSearch() error {
	if _, err := d.findEntries(Person{Name: "keystone-test"}); err != nil {
		return err
	}

	if d.needsGroups() {
		if _, err := d.searchGroups(memberTerms(d.Directory.Base)); err != nil {
			return err
		}
	}
	return showsIDs(d.conn, d.Provider)
}

// filterMatchesNobody is true only after a complete search.
func (d *directory) filterMatchesNobody() bool {
	if d.Directory.Filter == "" {
		return false
	}
	result, err := d.conn.Search(searchFor(d.Provider, "", 1, "1.1"))
	return err == nil && len(result.Entries) == 0
}

// sampleHidesDisabled looks at the first users of an Active Directory.
func (d *directory) sampleHidesDisabled() bool {
	const users = "(&(sAMAccountName=*)(objectClass=person))"
	result, _ := d.conn.Search(searchFor(d.Provider, users, MaxSought, personAttributes...)) // the size limit is an error too
	return result != nil && slices.ContainsFunc(result.Entries, hidesDisabled)
}

func (d *directory) testGroup(dn string) (string, error) {
	group, err := d.read(dn)
	switch {
	case err != nil:
		return "", err
	case group == nil:
		return "", fmt.Errorf("the group %s was not found in the directory", dn)
	case !d.belowGroupBase(dn):
		return "", fmt.Errorf("the group %s is not below %s, so Keystone can't find all of the group's members. Set the base DN of groups so that it includes this group", dn, d.groupBase())
	}
	return "exists", nil
}

// testPerson does what a sign-in does, except that it has no password to check.
func (d *directory) testPerson(r *Report, name string, now time.Time) {
	entries, err := d.findEntries(Person{Name: name})
	switch {
	case err != nil:
	case len(entries) == 0:
		err = d.explainAbsence(name)
	case len(entries) > 1:
		err = errAmbiguous(entries)
	}

	if err != nil {
		r.Add("person", "", err)
		return
	}

	entry := entries[0]
	r.Add("person", entry.DN, nil)

	if attribute := disabledBy(entry, now); attribute != "" {
		r.Add("standing", "", fmt.Errorf("according to its attribute %s, this directory entry is disabled, has expired or is not a person", attribute))
		return
	}
	if attribute := unreadableBy(entry, now); attribute != "" {
		r.Add("standing", "", fmt.Errorf("the attribute %s may disable this directory entry, but its value is not valid: correct or remove it", attribute))
		return
	}

	found, err := d.describe(entry)
	if !r.Add("attributes", fmt.Sprintf("username %q, name %q, email %q", found.Username, found.DisplayName, found.Email), err) {
		return
	}

	r.Person = &found
	if found.HidesDisabled {
		r.Add("standing", "", ErrHidesDisabled)
	}
	if !found.Stamp.Exact && found.storedPassword == "" {
		r.Add("password date", "not shown. Unless the directory dates new passwords, as OpenLDAP does with the ppolicy overlay, Keystone notices one only when the person signs in with it", nil)
	}

	groups, _, err := d.groupsOf(entry)
	var names []string
	for _, g := range groups {
		names = append(names, cmp.Or(firstValue(g.DN), g.DN))
	}

	slices.Sort(names)
	r.Add("groups", cmp.Or(strings.Join(names, ", "), "none"), err)

	if changed := changedPosixNames(found.Groups); len(changed) > 0 {
		r.Add("group names on Linux", strings.Join(changed, ", ")+". Update the rules on your hosts that use the old names", nil)
	}
}

// changedPosixNames describes the POSIX groups whose names are reserved or not valid on Linux hosts.
func changedPosixNames(groups []Group) (changed []string) {
	for _, g := range groups {
		onHosts := iam.PosixNameOfGroup(iam.Group{Name: g.Name})
		isPosix := g.Number != 0 || iam.IsSystemName(g.Name) // the number of a system group is left out
		if isPosix && onHosts != g.Name {
			changed = append(changed, fmt.Sprintf("%q becomes %q", g.Name, onHosts))
		}
	}
	return changed
}

// explainAbsence says why a person was not found: either the user filter excludes the entry, or there is no entry.
func (d *directory) explainAbsence(name string) error {
	unfiltered := *d
	unfiltered.Directory = &iam.Directory{Base: d.Directory.Base}
	if entries, _ := unfiltered.findEntries(Person{Name: name}); len(entries) > 0 { // a failure explains nothing
		return fmt.Errorf("the entry %s exists, but the user filter does not match it", entries[0].DN)
	}
	return errors.New("no entry below the base DN has this name. Keystone searched the attributes " + strings.Join(attributeNames, " or "))
}

package verify

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/importmerge"
)

// group compares a group. One that was in the cluster before the import keeps the fields that are empty at the source.
func (v *verifier) group(s *api.ImportGroup, here *iam.Group) (f findings) {
	id, _ := iam.ParseID(s.ID)
	record, _ := v.now.Imported(iam.ImportGroup, id)
	first, brought := v.now.Imported(iam.ImportGroup, here.ID)
	keepsOwn := !v.o.Strict && (!v.exported || (record.Adopted && (!brought || first.Adopted)))
	differ := func(field string, empty, differs bool) { f.differ(field, differs && !(keepsOwn && empty)) }

	provider, _ := v.now.Provider(here.Provider)
	f.differ("name", s.Name != here.Name)
	differ("description", s.Description == "", s.Description != here.Description)
	differ("roles", len(s.Roles) == 0, !v.sameNames(s.Roles, here.Roles))
	differ("parents", len(s.Parents) == 0, !sameFoldedNames(s.Parents, export.SortedNames(here.Parents, v.now.GroupName)))

	theirs, ours := v.groupOptions(s, *here)
	for _, option := range iam.GroupOptions {
		differ(option.Name, option.IsSameIn(&theirs, &iam.Group{}), !option.IsSameIn(&theirs, &ours))
	}

	differ("organization", s.Organization == nil, !reflect.DeepEqual(s.Organization, v.now.OrganizationOfGroup(here.ID)))
	differ("provider", s.Provider == "", s.Provider != provider.Name)
	differ("external_id", s.ExternalID == "", s.ExternalID != here.ExternalID)
	v.posix(&f, s.Posix, here.ID)

	isOlder := record.Adopted || id != here.ID // than its row
	v.stamps(&f, createdUnless(isOlder && !v.o.Strict, s.CreatedAt), s.UpdatedAt, here.CreatedAt, here.UpdatedAt)

	v.acceptOwnChanges(&f, v.unchangedFields(&f, iam.ImportGroup, s.ID, api.ImportRequest{Groups: []api.ImportGroup{*s}}))
	return f
}

func (v *verifier) organizationFinder() *fsm.OrganizationFinder {
	if v.organizations.Reader != v.now.Reader {
		v.organizations = fsm.OrganizationFinder{Reader: v.now.Reader}
	}
	return &v.organizations
}

// settleOrganization gives the cluster's details the source's spelling, if both mean the same organization.
func (v *verifier) settleOrganization(details *api.UserDetails, s *api.ImportUser, here *iam.User) {
	details.OrganizationTitle = s.OrganizationTitle // it counts only for a new organization

	named := importmerge.NamedOrganization(s.UserDetails)
	o, matches := v.organizationFinder().Find(named)

	if named != nil && o.ID == here.Organization && (matches == 1 || named.IsNone()) {
		details.Organization = s.Organization
	}
}

// groupOptions returns the source's group and the cluster's, with managers that can be compared.
func (v *verifier) groupOptions(s *api.ImportGroup, here iam.Group) (theirs, ours iam.Group) {
	theirs = importmerge.GroupOptions(*s)
	for i, id := range theirs.ManagedBy {
		if record, known := v.now.Imported(iam.ImportGroup, id); known {
			theirs.ManagedBy[i] = record.Local()
		}
	}
	theirs.ManagedBy = iam.SortedIDs(theirs.ManagedBy)

	here.ManagedBy = slices.DeleteFunc(slices.Clone(here.ManagedBy), func(id iam.ID) bool {
		_, exists := v.now.Group(id)
		return !exists
	})
	return theirs, here
}

func sameFoldedNames(a, b []string) bool {
	folded := func(names []string) []string {
		out := make([]string, len(names))
		for i, name := range names {
			out[i] = iam.Fold(name)
		}
		return naming.Distinct(out)
	}
	return slices.Equal(folded(a), folded(b))
}

// waysToSignIn compares the second factors and connected accounts of a user, as far as an export has them. People add and remove
// their own in a cluster that is in use, so an imported user differs only if the source has changed since the import.
func (v *verifier) waysToSignIn(f *findings, s *api.ImportUser, id iam.ID) {
	if !v.exported {
		v.foreignWaysToSignIn(f, s, id)
		return
	}

	var apps, factors, links []iam.ID
	if record, imported := v.now.Imported(iam.ImportUser, id); imported && !v.o.Strict {
		apps, factors, links = record.Apps, record.Factors, record.Links
	} else {
		for _, factor := range v.now.FactorsOf(id) {
			if factor.Kind == iam.FactorTOTP {
				apps = append(apps, factor.ID)
			} else if export.IsExportedFactor(factor) {
				factors = append(factors, factor.ID)
			}
		}

		for _, l := range v.now.LinksOf(id) {
			links = append(links, iam.ImportedLinkID(l))
		}
	}

	var theirFactors, theirLinks []iam.ID
	for _, factor := range s.Factors {
		id, _ := iam.ParseID(factor.ID)
		theirFactors = append(theirFactors, id)
	}

	for _, identity := range s.Identities {
		provider, _ := v.now.ProviderByName(identity.Provider)
		theirLinks = append(theirLinks, iam.ImportedLinkID(iam.Link{Provider: provider.ID, Subject: identity.Subject}))
	}

	same := func(a, b []iam.ID) bool { return slices.Equal(iam.SortedIDs(a), iam.SortedIDs(b)) }
	f.differ("authenticator_apps", s.Apps != nil && len(s.Apps) != len(apps)) // their secrets are encrypted here
	f.differ("second_factors", s.Factors != nil && !same(theirFactors, factors))
	f.differ("linked_identities", s.Identities != nil && !same(theirLinks, links))
}

// verifyFormerPosix finds the former names and numbers of an export that the cluster could still give to somebody.
func verifyFormerPosix(ctx context.Context, v *verifier, r *source.Reader) error {
	if r.Source.Tables[schema.FormerPosix] == nil {
		return nil
	}

	v.begin(schema.FormerPosix.Kind)
	for s, err := range rowsOf(ctx, r, schema.FormerPosix, (*source.Row).FormerPosix) {
		if err != nil {
			return err
		}

		v.kind.Source++
		if s.problem != nil {
			v.add(s.problem.ID, Unrepresentable, s.problem.Reason, s.problem.Fields...)
			continue
		}

		var f findings
		f.differ("name_digests", slices.ContainsFunc(s.row.NameDigests, func(text string) bool {
			digest, _ := iam.ParseID(text)
			_, held := v.now.PosixDigestHolder(s.row.IsGroup, digest)
			return !held
		}))

		f.differ("numbers", slices.ContainsFunc(s.row.Numbers, func(value int64) bool {
			number, _ := iam.PosixNumber("numbers", value)
			_, held := v.now.PosixNumberHolder(s.row.IsGroup, number)
			return !held
		}))

		if len(f.fields) == 0 {
			v.kind.Cluster++
		}

		v.compared(s.id.String(), f)
	}
	return nil
}

// memberships compares a user's roles and groups, and their end dates. An export leaves out the memberships that a
// provider no longer backs, while another source may include them, so either list may match.
func (v *verifier) memberships(f *findings, s *api.ImportUser, here *iam.User) {
	backed := v.now.WithBackedMemberships(here)
	sameGroups := func(u *iam.User) bool {
		ofOrganization := []string{v.now.GroupName(u.Organization)} // follows the field, which is compared by itself
		return sameFoldedNames(
			slices.Concat(s.Groups, ofOrganization),
			slices.Concat(export.SortedNames(u.Groups, v.now.GroupName), ofOrganization),
		)
	}
	roles := s.Roles
	if record, _ := v.now.Imported(iam.ImportUser, here.ID); here.Has(record.DefaultRole) && (!v.sourceRoles[record.DefaultRole] || fsm.HadRoles(record, s.Roles)) {
		roles = append(slices.Clone(roles), v.names[record.DefaultRole])
	}

	f.differ("roles", !v.sameNames(roles, here.Roles) && !v.sameNames(roles, backed.Roles))
	f.differ("groups", (s.Groups != nil || v.detailed) && !sameGroups(here) && !sameGroups(backed))

	if record, _ := v.now.Imported(iam.ImportUser, here.ID); !v.detailed && s.Memberships == nil && len(record.Memberships) == 0 {
		return
	}

	ends := func(all []api.ImportMembership) map[[2]string]int64 {
		byName := map[[2]string]int64{}
		for _, m := range all {
			if !m.Until.IsZero() {
				byName[[2]string{m.Role, iam.Fold(m.Group)}] = m.Until.Unix()
			}
		}
		return byName
	}

	f.differ("memberships", !maps.Equal(ends(s.Memberships), ends(v.now.ExportedMemberships(here))))
}

// posix compares the fields of a POSIX identity that the source has set. The cluster assigns the other fields.
func (v *verifier) posix(f *findings, theirs api.Posix, owner iam.ID) {
	here := v.now.PosixOf(owner)
	f.differ("posix_name", theirs.PosixName != "" && theirs.PosixName != here.PosixName)
	f.differ("uid_number", theirs.UIDNumber != 0 && theirs.UIDNumber != here.UIDNumber)
	f.differ("gid_number", theirs.GIDNumber != 0 && theirs.GIDNumber != here.GIDNumber)
}

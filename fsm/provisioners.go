package fsm

import (
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file records who provisions each account, and when they stop. The limits of owned accounts begin then.

// setProvisioner names the actor in an account that a SCIM request writes. A person who makes one change by hand does
// not replace a directory that still runs. The caller writes u.
func setProvisioner(tx *store.Tx, m Meta, old iam.User, u *iam.User, source iam.MembershipSource) {
	if source != iam.SourceSCIM || u.DirectoryName == "" || m.Version.Predates(iam.ProvisionersAreRecorded) {
		return
	}

	_, isClient := clientOfActor(tx, m.Actor)
	_, isPerson := personOfActor(tx, m.Actor)
	if isClient || (isPerson && access.ProvisionedUntil(&tx.Reader, old) != iam.NoLapse) {
		u.Provisioner = m.Actor
	}
}

func clientOfActor(tx *store.Tx, actor string) (iam.Client, bool) {
	clientID := iam.ActorClientID(actor)
	if iam.ClientActor(clientID) != actor {
		return iam.Client{}, false
	}
	return tx.ClientByClientID(clientID)
}

func personOfActor(tx *store.Tx, actor string) (iam.User, bool) {
	id, err := iam.ParseID(actor)
	if err != nil {
		return iam.User{}, false
	}
	return tx.User(id)
}

// presumeProvisioners stands in for the record that earlier releases have not kept.
func presumeProvisioners(tx *store.Tx, m Meta) {
	marks := tx.RuleMarks(iam.ProvisionersMark)
	if !tx.HasDirectoryNames() || len(marks.Provisioners.Presumed) > 0 {
		return
	}

	scope, _ := tx.ScopeByName(iam.ScopeAdminUsers)
	for _, c := range tx.ClientsWithScope(scope.ID, math.MaxInt) {
		if access.ClientMayProvision(&tx.Reader, c) && c.Organization.IsZero() {
			actor := iam.ClientActor(c.ClientID)
			markProvisioner(tx, m, actor)
			marks.Provisioners.Presumed = append(marks.Provisioners.Presumed, actor)
		}
	}

	if len(marks.Provisioners.Presumed) > 0 {
		tx.PutRuleMarks(marks)
	}
}

// followProvisioners keeps the marks of provisioners in step with the rows that a command has written.
func followProvisioners(tx *store.Tx, m Meta, before *store.Reader, changes []store.Change) {
	mayAffectPeople := false
	for _, c := range changes {
		switch row := c.Row.(type) {
		case iam.Client:
			if actor := iam.ClientActor(row.ClientID); tx.RuleMarks(iam.ProvisionerMark(actor)).Provisioner.Known {
				markProvisioner(tx, m, actor)
			}
		case iam.User:
			mayAffectPeople = true
			if row.Provisioner != "" && row.Provisioner == m.Actor {
				noteProvisioning(tx, m, before, row)
			}
		case iam.Role, iam.Group:
			mayAffectPeople = true
		}
	}

	if mayAffectPeople {
		for _, actor := range tx.RuleMarks(iam.ProvisionersMark).Provisioners.People {
			markProvisioner(tx, m, actor)
		}
	}
}

// noteProvisioning begins to follow the actor, if they have just become an account's provisioner.
func noteProvisioning(tx *store.Tx, m Meta, before *store.Reader, u iam.User) {
	old, _ := before.User(u.ID)
	if old.Provisioner == u.Provisioner {
		return
	}

	p := markProvisioner(tx, m, m.Actor)
	marks := tx.RuleMarks(iam.ProvisionersMark)
	all := &marks.Provisioners

	_, isPerson := personOfActor(tx, m.Actor)
	if isPerson && !slices.Contains(all.People, m.Actor) {
		all.People = append(slices.Clone(all.People), m.Actor)
		tx.PutRuleMarks(marks)
	}

	// Whoever changes one account without a record has probably provisioned the others too.
	hadNoRecord := old.DirectoryName != "" && old.Provisioner == ""
	if hadNoRecord && p.Organization.IsZero() && !slices.Equal(all.Presumed, []string{m.Actor}) {
		all.Presumed = []string{m.Actor}
		tx.PutRuleMarks(marks)
	}
}

// markProvisioner records whether an actor may use SCIM now. It writes only what has changed, because that empties the
// caches.
func markProvisioner(tx *store.Tx, m Meta, actor string) iam.Provisioner {
	marks := tx.RuleMarks(iam.ProvisionerMark(actor))
	p := marks.Provisioner
	p.Known = true

	client, _ := clientOfActor(tx, actor)
	person, _ := personOfActor(tx, actor)
	switch {
	case access.ClientMayProvision(&tx.Reader, client), access.PersonMayProvision(&tx.Reader, person, m.At):
		p.Organization, p.StoppedAt = client.Organization, 0
	case p.StoppedAt == 0:
		p.StoppedAt = m.At
	}

	if p != marks.Provisioner {
		marks.Provisioner = p
		tx.PutRuleMarks(marks)
	}
	return p
}

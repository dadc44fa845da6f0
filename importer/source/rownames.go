package source

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer/schema"
)

// Label is the name by which people know a row. It is an email address only if that becomes the username.
func (r *Row) Label() string {
	if r.Table.Spec == schema.APIKeys {
		return r.KeyLabel()
	}

	for _, field := range []string{"username", "client_id", "name", "email"} {
		if text, _ := r.Value(field); text != "" {
			return strings.ToValidUTF8(fmt.Sprintf("%.100s", text), "?")
		}
	}
	return ""
}

// labels returns the names of the rows in the request, by their kind and their id in the cluster.
func (b *Batch) labels() map[RowID]string {
	labels := map[RowID]string{}
	maps.Copy(labels, b.keyLabels)

	for _, u := range slices.Concat(b.Request.RefusedUsers, b.Request.Users) {
		labels[RowID{schema.Users.Kind, u.ID}] = u.Username
	}

	for _, c := range b.Request.Clients {
		labels[RowID{schema.Clients.Kind, c.ID}] = c.ClientID
	}

	for _, role := range b.Request.Roles {
		labels[RowID{schema.Roles.Kind, role.ID}] = role.Name
	}

	for _, scope := range b.Request.Scopes {
		labels[RowID{schema.Scopes.Kind, scope.ID}] = scope.Name
	}

	for _, g := range b.Request.Groups {
		labels[RowID{schema.Groups.Kind, g.ID}] = g.Name
	}
	return labels
}

// NameRefusedRow adds the row's name to the error for a refused batch, in which the cluster gives only the row's ID.
func (b *Batch) NameRefusedRow(err error) error {
	refusal, isRefusal := errors.AsType[*client.Error](err)
	if !isRefusal || len(refusal.Details) != 1 {
		return err
	}

	for key, label := range b.labels() {
		if label != "" && strings.Contains(refusal.Details[0].Message, key.ID) {
			return fmt.Errorf("can't import the %s %q: %w", key.Kind, label, err)
		}
	}
	return err
}

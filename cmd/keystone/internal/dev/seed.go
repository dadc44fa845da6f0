package dev

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node/applyfile"
)

// loadSeed reads the file of --seed.
func loadSeed(ctx context.Context, path string) (*applyfile.File, error) {
	seed, err := applyfile.LoadSeed(ctx, path)
	if err != nil {
		return nil, err
	}
	return seed, checkUsernames(seed)
}

// checkUsernames refuses the entries that would be mistaken for users of an earlier start.
func checkUsernames(seed *applyfile.File) error {
	refusals := map[string]string{
		"":      "is required",
		"admin": `belongs to the administrator that "keystone dev" creates: choose another name, and add "roles: [admin]"`,
	}
	for i, user := range seed.Users {
		name := iam.Fold(user.Username)
		if refusal, refused := refusals[name]; refused {
			return seed.Locate([]api.FieldProblem{{Field: userEntry(i) + ".username", Message: refusal}})
		}
		refusals[name] = "appears twice"
	}
	return nil
}

func userEntry(i int) string { return fmt.Sprintf("users[%d]", i) }

// applySeed applies the file's configuration, and then creates the users that are missing.
func (d *Cluster) applySeed(ctx context.Context, operator *client.Client, seed *applyfile.File, progress io.Writer) error {
	if seed == nil {
		return nil
	}
	_, err := operator.Apply(ctx, api.ApplyRequest{Configuration: seed.Configuration})
	if refusal, refused := errors.AsType[*client.Error](err); refused && len(refusal.Details) > 0 {
		return seed.Locate(refusal.Details)
	}
	if err != nil {
		return err
	}
	for i, user := range seed.Users {
		_, err := operator.User(ctx, user.Username)
		if err == nil {
			fmt.Fprintf(progress, "the user %q exists already, and stays unchanged\n", user.Username)
		} else if client.CodeOf(err) == string(iam.NotFound) {
			err = d.createSeedUser(ctx, operator, user)
		}
		if err != nil {
			return seed.Locate([]api.FieldProblem{{Field: userEntry(i), Message: "was not created: " + err.Error()}})
		}
	}
	return nil
}

// createSeedUser remembers the password first, so that keystone dev token knows it even after an interrupted start.
func (d *Cluster) createSeedUser(ctx context.Context, operator *client.Client, user api.CreateUserRequest) error {
	if !user.WithoutPassword {
		user.Password = cmp.Or(user.Password, d.testPassword())
	}
	if d.SeedPasswords == nil {
		d.SeedPasswords = map[string]string{}
	}
	d.SeedPasswords[iam.Fold(user.Username)] = user.Password
	if err := d.save(); err != nil {
		return err
	}
	_, err := operator.CreateUser(ctx, user)
	return err
}

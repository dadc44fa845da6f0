//go:build clusters

package main

import (
	"context"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
)

// signin FOLDER NAME PASSWORD puts a user's access token into KEYSTONE_TOKEN.
func setTokenOfUser(ts *testscript.TestScript, _ bool, args []string) {
	c, err := client.New("unix:" + node.Socket(ts.MkAbs(args[0])))
	ts.Check(err)
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	tokens, err := c.Login(ctx, api.TokenRequest{Username: args[1], Password: args[2]})
	ts.Check(err)
	ts.Setenv("KEYSTONE_TOKEN", tokens.AccessToken)
}

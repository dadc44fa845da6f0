package client

import (
	"context"
	"errors"
	"net/http"
	"net/url"

	"github.com/keystone-auth/keystone/api"
)

// sshPath is below the path of a user, or the caller's own if user is "".
func sshPath(user, rest string) string {
	if user == "" {
		return base + rest
	}
	return inPath("/admin/users", user) + rest
}

// SSHCredentials lists the SSH keys and certificates of a user, or the caller's own if user is "".
func (c *Client) SSHCredentials(ctx context.Context, user string) (out api.SSHCredentials, err error) {
	err = c.call(ctx, http.MethodGet, sshPath(user, "/ssh-keys"), nil, &out)
	return out, err
}

// AddSSHKey adds a public key to the caller's own account. It needs a recent sign-in.
func (c *Client) AddSSHKey(ctx context.Context, r api.SSHKeyRequest) (out api.SSHKey, err error) {
	err = c.call(ctx, http.MethodPost, base+"/ssh-keys", r, &out)
	return out, err
}

// RemoveSSHKey removes a key of a user, or one of the caller's own if user is "".
func (c *Client) RemoveSSHKey(ctx context.Context, user, id string) (out api.Message, err error) {
	err = c.call(ctx, http.MethodDelete, sshPath(user, "/ssh-keys/"+url.PathEscape(id)), nil, &out)
	return out, err
}

// RevokeSSHCertificate revokes a certificate of a user, or one of the caller's own if user is "".
func (c *Client) RevokeSSHCertificate(ctx context.Context, user, id string) (out api.Message, err error) {
	err = c.call(ctx, http.MethodDelete, sshPath(user, "/ssh-certificates/"+url.PathEscape(id)), nil, &out)
	return out, err
}

// SSHAuthority returns the authority that signs the cluster's SSH certificates.
func (c *Client) SSHAuthority(ctx context.Context) (out api.SSHAuthority, err error) {
	err = c.call(ctx, http.MethodGet, base+"/admin/ssh-authority", nil, &out)
	return out, err
}

// ReplaceSSHAuthority creates a new SSH authority, which revokes all certificates.
func (c *Client) ReplaceSSHAuthority(ctx context.Context) (out api.SSHAuthority, err error) {
	err = c.call(ctx, http.MethodPost, base+"/admin/ssh-authority/replace", nil, &out)
	return out, err
}

// StartSSHLogin begins a sign-in to a group of Linux hosts, which somebody approves in a browser.
func (c *Client) StartSSHLogin(ctx context.Context, clientID string) (out api.DeviceResponse, err error) {
	err = c.form(ctx, "/ssh/login", url.Values{"client_id": {clientID}}, &out)
	return out, err
}

// SSHCertificate asks once for the certificate of a sign-in. Until somebody has answered, the error has the code authorization_pending.
func (c *Client) SSHCertificate(ctx context.Context, deviceCode, publicKey string) (out api.SSHCertificate, err error) {
	err = c.form(ctx, "/ssh/certificate", url.Values{"device_code": {deviceCode}, "public_key": {publicKey}}, &out)
	return out, err
}

// AwaitSSHCertificate polls until somebody has approved or refused the sign-in, or until its codes have expired.
func (c *Client) AwaitSSHCertificate(ctx context.Context, d api.DeviceResponse, publicKey string) (out api.SSHCertificate, err error) {
	err = pollDevice(ctx, d, func() (err error) {
		out, err = c.SSHCertificate(ctx, d.DeviceCode, publicKey)
		return err
	})
	return out, err
}

// SSHAuthorityKey returns the file for the setting TrustedUserCAKeys of sshd. It needs no token.
func (c *Client) SSHAuthorityKey(ctx context.Context) ([]byte, error) {
	return c.publicFile(ctx, "/ssh/authority.pub")
}

// SSHRevocationList returns the file for the setting RevokedKeys of sshd. It needs no token.
func (c *Client) SSHRevocationList(ctx context.Context) ([]byte, error) {
	return c.publicFile(ctx, "/ssh/revoked.krl")
}

func (c *Client) publicFile(ctx context.Context, path string) ([]byte, error) {
	resp, file, err := c.submit(ctx, http.MethodGet, path, nil) //nolint:bodyclose // submit has read and closed it
	if err == nil && resp.StatusCode != http.StatusOK {
		return nil, errors.New("the request for " + path + " failed with status " + resp.Status)
	}
	return file, err
}

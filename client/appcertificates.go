package client

import (
	"context"
	"net/http"
	"net/url"

	"github.com/keystone-auth/keystone/api"
)

// AppCertificates lists the TLS certificates that the cluster has issued to applications.
func (c *Client) AppCertificates(ctx context.Context) (out api.AppCertificates, err error) {
	err = c.call(ctx, http.MethodGet, base+"/admin/authority/certificates", nil, &out)
	return out, err
}

// IssueAppCertificate issues a TLS server certificate to an application. It needs all administrative permissions.
func (c *Client) IssueAppCertificate(ctx context.Context, r api.AppCertificateRequest) (out api.IssuedAppCertificate, err error) {
	err = c.call(ctx, http.MethodPost, base+"/admin/authority/certificates", r, &out)
	return out, err
}

// RenewAppCertificate returns an application's latest certificate, and first renews it if it is due. It needs no token.
func (c *Client) RenewAppCertificate(ctx context.Context, r api.AppCertificateRenewal) (out api.IssuedAppCertificate, err error) {
	err = c.call(ctx, http.MethodPost, base+"/authority/renew", r, &out)
	return out, err
}

// RetireAppCertificate ends the renewals of the certificate that has a host name.
func (c *Client) RetireAppCertificate(ctx context.Context, name string) (out api.AppCertificate, err error) {
	err = c.call(ctx, http.MethodPost, base+"/admin/authority/certificates/"+url.PathEscape(name)+"/retire", nil, &out)
	return out, err
}

// AddAppDomain widens the root certificate, so that applications can get certificates in a domain.
func (c *Client) AddAppDomain(ctx context.Context, r api.AppDomainRequest) (out api.AppDomainChange, err error) {
	err = c.call(ctx, http.MethodPost, base+"/admin/authority/domains", r, &out)
	return out, err
}

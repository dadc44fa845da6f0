package api

import "time"

// SAML says how an application signs people in by SAML 2.0. The client_id is the application's entity ID, and the redirect_uris are its
// assertion consumer services.
type SAML struct {
	// The application's metadata as XML. Keystone fills in all fields that you leave out from this metadata. The metadata is never
	// returned.
	Metadata string `json:"metadata,omitzero"`
	// The URL of the application's metadata. Send either this field or the field `metadata`. Keystone fetches the URL only once, and never
	// returns it.
	MetadataURL string `json:"metadata_url,omitzero"`
	// The URL of the application's single logout service.
	LogoutURI string `json:"logout_uri,omitzero"`
	// The binding of the single logout service: "redirect" (the default) or "post".
	LogoutBinding string `json:"logout_binding,omitzero"`
	// The X.509 certificates, in PEM, for verifying the application's signed requests.
	Certificates []string `json:"certificates,omitzero"`
	// How users are identified to the application: "persistent", "email", "username" or "transient". The default is the format that the
	// application requests, or "persistent" if it requests none.
	NameID string `json:"name_id,omitzero"`
	// The attributes that the application gets, each with the claim that supplies its value. The default is email, name, given_name,
	// family_name and preferred_username.
	Attributes map[string]string `json:"attributes,omitzero"`
	// Whether requests without a valid signature are refused.
	RequireSignedRequests bool `json:"require_signed_requests,omitzero"`
	// Whether a sign-in can begin at Keystone, at /saml/sso?client_id=ENTITY_ID, without a request of the application.
	IDPInitiated bool `json:"idp_initiated,omitzero"`
	// The application's assertion consumer service URLs. Each is listed under the index by which the application's requests refer to it. A
	// URL is used only if it is also listed in redirect_uris.
	ACSIndexes map[string]string `json:"acs_indexes,omitzero"`
	// The attributes that the application's metadata marks as required. If Keystone has no value for one of them, define it in the field
	// `attributes` or in the client's claims.
	RequiredAttributes []string `json:"required_attributes,omitzero"`
	// Where the application receives logout responses. The default is logout_uri.
	LogoutResponseURI string `json:"logout_response_uri,omitzero"`
}

// SAMLProvider has the addresses and certificates that SAML applications need.
type SAMLProvider struct {
	EntityID    string `json:"entity_id"` // Keystone's entity ID, which is also the URL of its metadata.
	MetadataURL string `json:"metadata_url"`
	SignOnURL   string `json:"sign_on_url"`
	LogoutURL   string `json:"logout_url"`
	// The certificate of the current signing key, and the next certificate if there is one.
	Certificates []SAMLCertificate `json:"certificates"`
}

// SAMLCertificate is a certificate with which applications verify Keystone's SAML messages.
type SAMLCertificate struct {
	Certificate string    `json:"certificate"` // The certificate, in PEM.
	Fingerprint string    `json:"fingerprint"` // SHA-256
	SignFrom    time.Time `json:"sign_from"`
	ExpiresAt   time.Time `json:"expires_at"`
	// The value is "signing" if Keystone signs with the certificate's key, or "published" if Keystone does not use the key yet.
	Status string `json:"status"`
}

// RotateSAMLRequest announces the next SAML certificate.
type RotateSAMLRequest struct {
	// When Keystone starts signing with the next certificate's key. The time must be within a year, and defaults to 30 days from now. If
	// the next certificate is already published, the request changes only this time.
	SignFrom time.Time `json:"sign_from,omitzero"`
}

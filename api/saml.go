package api

import "time"

// SAML says how an application signs people in by SAML 2.0. Its entity ID is its client_id, and its redirect_uris are its assertion
// consumer services.
type SAML struct {
	// The application's own metadata as XML, from which everything is taken that the request does not say. Never in answers.
	Metadata string `json:"metadata,omitzero"`
	// The address where the application publishes its metadata, which is read once, instead of metadata. Never in answers.
	MetadataURL string `json:"metadata_url,omitzero"`
	// Its single logout service.
	LogoutURI string `json:"logout_uri,omitzero"`
	// How that takes messages: "redirect" or "post". Absent: "redirect".
	LogoutBinding string `json:"logout_binding,omitzero"`
	// The X.509 certificates in PEM with whose keys it signs its requests.
	Certificates []string `json:"certificates,omitzero"`
	// By what it knows people: "persistent", "email", "username" or "transient". Absent: as it asks, or else "persistent".
	NameID string `json:"name_id,omitzero"`
	// The attributes that it gets, with the claims that they stand for. Absent: email, name, given_name, family_name and
	// preferred_username.
	Attributes map[string]string `json:"attributes,omitzero"`
	// Whether requests without a valid signature are refused.
	RequireSignedRequests bool `json:"require_signed_requests,omitzero"`
	// Whether a sign-in can begin at Keystone, at /saml/sso?client_id=ENTITY_ID, without a request of the application.
	IDPInitiated bool `json:"idp_initiated,omitzero"`
	// Its assertion consumer services by the index that its requests may name them with. They count only if they are redirect_uris.
	ACSIndexes map[string]string `json:"acs_indexes,omitzero"`
	// The attributes that its metadata insist on. Those that Keystone does not know have to be added to attributes or claims.
	RequiredAttributes []string `json:"required_attributes,omitzero"`
	// Where it takes the answers to its own logout requests. Absent: at logout_uri.
	LogoutResponseURI string `json:"logout_response_uri,omitzero"`
}

// SAMLProvider is what applications that use SAML have to know of the cluster.
type SAMLProvider struct {
	EntityID    string `json:"entity_id"` // which is the address of the metadata too
	MetadataURL string `json:"metadata_url"`
	SignOnURL   string `json:"sign_on_url"`
	LogoutURL   string `json:"logout_url"`
	// The certificate of the key that signs, and perhaps the next one.
	Certificates []SAMLCertificate `json:"certificates"`
}

// SAMLCertificate is one by which applications check Keystone's SAML messages.
type SAMLCertificate struct {
	Certificate string    `json:"certificate"` // in PEM
	Fingerprint string    `json:"fingerprint"` // SHA-256
	SignFrom    time.Time `json:"sign_from"`
	ExpiresAt   time.Time `json:"expires_at"`
	Status      string    `json:"status"` // "signing", or "published" before its key signs
}

// RotateSAMLRequest announces the next SAML certificate.
type RotateSAMLRequest struct {
	// When its key takes over, at most a year from now. Absent: in 30 days. If a next certificate is published already, only its
	// date changes.
	SignFrom time.Time `json:"sign_from,omitzero"`
}

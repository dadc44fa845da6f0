package api

import "time"

// SAML holds the settings of an application that signs people in with SAML 2.0. The client_id is the application's entity ID, and the
// redirect_uris are its assertion consumer services.
type SAML struct {
	// The application's metadata as XML. Keystone uses the metadata to fill in all fields that you leave out. Keystone never returns the
	// metadata.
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
	// The SAML attributes that the application gets. Each key is an attribute name, and its value is the claim that supplies the attribute.
	// By default, the application gets email, name, given_name, family_name and preferred_username.
	Attributes map[string]string `json:"attributes,omitzero"`
	// Whether requests without a valid signature are refused.
	RequireSignedRequests bool `json:"require_signed_requests,omitzero"`
	// Whether people can start a sign-in at Keystone, without a request from the application. They do so by opening
	// /saml/sso?client_id=ENTITY_ID.
	IDPInitiated bool `json:"idp_initiated,omitzero"`
	// The application's assertion consumer service URLs. Each key is the index that identifies the URL in the application's requests.
	// Keystone uses a URL only if it is also in redirect_uris.
	ACSIndexes map[string]string `json:"acs_indexes,omitzero"`
	// The attributes that the application's metadata marks as required. If Keystone has no value for a required attribute, define the
	// attribute in the field `attributes` or in the client's claims.
	RequiredAttributes []string `json:"required_attributes,omitzero"`
	// Where the application receives logout responses. The default is logout_uri.
	LogoutResponseURI string `json:"logout_response_uri,omitzero"`
}

// SAMLProvider holds Keystone's SAML addresses and certificates, which you enter in SAML applications.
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
	Fingerprint string    `json:"fingerprint"` // The certificate's SHA-256 fingerprint.
	SignFrom    time.Time `json:"sign_from"`
	ExpiresAt   time.Time `json:"expires_at"`
	// The value is "signing" if Keystone signs with the certificate's key, or "published" if Keystone does not use the key yet.
	Status string `json:"status"`
}

// RotateSAMLRequest publishes the next SAML certificate, and sets the time when Keystone starts signing with it.
type RotateSAMLRequest struct {
	// When Keystone starts signing with the next certificate's key. The time must be within a year, and defaults to 30 days from now. If
	// the next certificate is already published, Keystone keeps that certificate and only reschedules the switch to it.
	SignFrom time.Time `json:"sign_from,omitzero"`
}

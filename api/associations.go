package api

// AndroidApp is an Android app that may use the passkeys of Keystone's domain.
type AndroidApp struct {
	PackageName string `json:"package_name"` // The application ID of the app, such as com.example.app.
	// The SHA-256 fingerprints of the app's signing certificates, as shown by keytool, apksigner or the Play Console. The list must have 1
	// to 10 entries.
	Fingerprints []string `json:"sha256_cert_fingerprints"`
}

// AppleApp is an app for iOS or macOS that may use the passkeys of Keystone's domain.
type AppleApp struct {
	TeamID   string `json:"team_id"`   // The team ID, which is the prefix of the App ID: 10 letters and digits.
	BundleID string `json:"bundle_id"` // The bundle ID of the app, such as com.example.app.
}

// AssetLink is one statement about an Android app, in Google's Digital Asset Links format.
type AssetLink struct {
	Relation []string        `json:"relation"` // The permissions that Keystone's domain grants to the app.
	Target   AssetLinkTarget `json:"target"`
}

// AssetLinkTarget is the Android app that a Digital Asset Links statement is about.
type AssetLinkTarget struct {
	Namespace string `json:"namespace"` // always android_app
	AndroidApp
}

// AppleAppSiteAssociation is the file that tells Apple devices which apps belong to Keystone's domain.
type AppleAppSiteAssociation struct {
	WebCredentials AppleWebCredentials `json:"webcredentials"`
}

// AppleWebCredentials are the Apple apps that may use the passkeys and passwords of Keystone's domain.
type AppleWebCredentials struct {
	Apps []string `json:"apps"` // The apps. Each entry is a team ID, a dot and a bundle ID.
}

// RelatedOrigins is the file that tells browsers which websites may use the passkeys of Keystone's domain.
type RelatedOrigins struct {
	Origins []string `json:"origins"` // Keystone's own origin, and the passkey_origins of clients.
}

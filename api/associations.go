package api

// AndroidApp is an Android app that may use the passkeys of Keystone's domain.
type AndroidApp struct {
	PackageName string `json:"package_name"` // The application ID of the app, such as com.example.app.
	// The SHA-256 fingerprints of the app's 1 to 10 signing certificates, as shown by keytool, apksigner or the Play Console.
	Fingerprints []string `json:"sha256_cert_fingerprints"`
}

// AppleApp is an app for iOS or macOS that may use the passkeys of Keystone's domain.
type AppleApp struct {
	TeamID   string `json:"team_id"`   // The team ID, which is the prefix of the App ID: 10 letters and digits.
	BundleID string `json:"bundle_id"` // The bundle ID of the app, such as com.example.app.
}

// AssetLink is a statement of Google's Digital Asset Links about one Android app.
type AssetLink struct {
	Relation []string        `json:"relation"` // The permissions that the app gets.
	Target   AssetLinkTarget `json:"target"`
}

// AssetLinkTarget is the app that an AssetLink is about.
type AssetLinkTarget struct {
	Namespace string `json:"namespace"` // always android_app
	AndroidApp
}

// AppleAppSiteAssociation tells Apple's devices which apps belong to the domain.
type AppleAppSiteAssociation struct {
	WebCredentials AppleWebCredentials `json:"webcredentials"`
}

// AppleWebCredentials lists the apps that may use the passkeys and passwords of the domain.
type AppleWebCredentials struct {
	Apps []string `json:"apps"` // The apps. Each entry is a team ID, a dot and a bundle ID.
}

// RelatedOrigins tells browsers which websites may use the passkeys of the domain.
type RelatedOrigins struct {
	Origins []string `json:"origins"` // Keystone's own origin, and the passkey_origins of clients.
}

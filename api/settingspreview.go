package api

// SettingsPreview holds the effects that a change of settings would have.
type SettingsPreview struct {
	Changed []string `json:"changed"` // The names of the settings whose values would change.
	// The side effects of changing the public URL, the issuer or the passkey domain.
	Effects []SettingEffect `json:"effects"`
}

// SettingEffect is one consequence of a change of settings.
type SettingEffect struct {
	Code    string `json:"code"`    // The code of the effect, such as `passkeys` or `issuer_stays`. A code never changes its meaning.
	Summary string `json:"summary"` // A sentence that describes the effect.
	Remedy  string `json:"remedy"`  // Advice on how to deal with this effect.
	// Whether this effect prevents the change. If so, Keystone refuses the change until you solve the problem.
	Blocks bool `json:"blocks"`
	// The names of up to 10,000 affected users, clients, identity providers or sites. Included only if the caller may read these
	// resources.
	Subjects []string `json:"subjects,omitzero"`
}

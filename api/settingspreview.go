package api

// SettingsPreview says what a change of settings would do.
type SettingsPreview struct {
	Changed []string `json:"changed"` // the names of the settings that would get another value
	// What else is affected if the public URL, the issuer or the passkey domain changes.
	Effects []SettingEffect `json:"effects"`
}

// SettingEffect is one consequence of a change of settings.
type SettingEffect struct {
	Code    string `json:"code"`    // such as `passkeys` or `issuer_stays`; a code never changes its meaning
	Summary string `json:"summary"` // what is affected, as a sentence for people
	Remedy  string `json:"remedy"`  // what to do about it
	Blocks  bool   `json:"blocks"`  // Whether the change is refused until this problem is solved.
	// Up to 10,000 names of the users, clients, identity providers or sites concerned, if the caller may read them.
	Subjects []string `json:"subjects,omitzero"`
}

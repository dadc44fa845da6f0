package api

import (
	"bytes"
	"encoding/json"
)

// Claim is the definition of a custom claim for an application. As a shorthand, you can write a string instead of an object. Keystone uses
// that string as the value of the field `from`.
type Claim struct {
	// Where the claim's value comes from: "attributes.NAME", "id", "roles", "groups", "realm_roles", "client_roles.CLIENT", "direct_groups"
	// or "direct_group_names". You can also use a standard claim, such as "email" or "preferred_username".
	From string `json:"from,omitzero"`
	// Rules that set the claim's value for people with a certain role or group. A matching rule overrides the field `from`. If several
	// rules match, a claim of type "list" gets all of their values, and any other claim gets the value of the first match.
	When []ClaimCase `json:"when,omitzero"`
	// The claim's default value. Keystone uses the default if the fields `from` and `when` supply no value. To give the claim a fixed
	// value, leave out both of those fields.
	Value string `json:"value,omitzero"`
	// The JSON type of the claim: "string", "list", "boolean" or "number". The default is "list" for roles and groups, and "string" for all
	// other values.
	Type string `json:"type,omitzero"`
	// Whether dots in the claim's name create nested objects, as in realm_access.roles.
	Nested bool `json:"nested,omitzero"`
}

// ClaimCase is the claim value for people who have a certain role or are in a certain group.
type ClaimCase struct {
	Role string `json:"role,omitzero"` // The name of the role.
	// The name of the group. Members of its nested groups count too.
	Group string `json:"group,omitzero"`
	Value string `json:"value"` // The value of the claim for people who have the role or are in the group.
}

// claimObject is a Claim without its methods.
type claimObject Claim

// MarshalJSON writes the short form where it says everything.
func (c Claim) MarshalJSON() ([]byte, error) {
	if c.From != "" && len(c.When) == 0 && c.Value == "" && c.Type == "" && !c.Nested {
		return json.Marshal(c.From)
	}
	return json.Marshal(claimObject(c))
}

// UnmarshalJSON reads both forms. It refuses unknown members: a misspelled condition must not be dropped.
func (c *Claim) UnmarshalJSON(text []byte) error {
	*c = Claim{}
	if bytes.HasPrefix(bytes.TrimSpace(text), []byte(`"`)) {
		return json.Unmarshal(text, &c.From)
	}
	strict := json.NewDecoder(bytes.NewReader(text))
	strict.DisallowUnknownFields()
	return strict.Decode((*claimObject)(c))
}

package api

import (
	"bytes"
	"encoding/json"
)

// Claim says how one claim of an application gets its value. A string is short for an object with only from.
type Claim struct {
	// Where the value comes from: attributes.NAME, id, roles, groups, realm_roles, client_roles.CLIENT, direct_groups, direct_group_names, or a standard claim such as email or preferred_username.
	From string `json:"from,omitzero"`
	// Values for people with a role or in a group. They override the field from. The first match wins, unless the type is list.
	When []ClaimCase `json:"when,omitzero"`
	// The value to use if the fields from and when give no value. Without those fields, the claim always has this value.
	Value string `json:"value,omitzero"`
	// The JSON type of the claim: string, list, boolean or number. The default is list for roles and groups, otherwise string.
	Type string `json:"type,omitzero"`
	// Whether dots in the name create nested objects, as in realm_access.roles.
	Nested bool `json:"nested,omitzero"`
}

// ClaimCase is the value of a claim for the holders of a role, or for the members of a group.
type ClaimCase struct {
	Role  string `json:"role,omitzero"`  // The name of the role.
	Group string `json:"group,omitzero"` // The name of the group. Members of groups inside it count too.
	Value string `json:"value"`          // The value of the claim for these people.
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

package api

// RADIUSOptions are the settings of a client whose protocol is radius.
type RADIUSOptions struct {
	// What an Access-Accept tells the device. A person gets the first VLAN that applies to them, and for each attribute the
	// values of the first group that applies.
	Attributes []RADIUSAttribute `json:"attributes,omitempty"`
	// Whether requests with a password may lack a Message-Authenticator, as those of older pam_radius do. This weakens the protocol.
	MessageAuthenticatorOptional bool `json:"message_authenticator_optional,omitzero"`
	// The UDP port on which the devices listen for Disconnect-Request. Absent: 3799.
	DisconnectPort int64 `json:"disconnect_port,omitzero"`
	// Whether no Disconnect-Request is sent when somebody's access ends.
	NoDisconnect bool `json:"no_disconnect,omitzero"`
	// SHA-256 fingerprints of the certificates that the devices must show for RadSec. Such devices may use the shared secret `radsec`.
	Certificates []string `json:"certificates,omitempty"`
}

// RADIUSAttribute is a VLAN, or an attribute with its value.
type RADIUSAttribute struct {
	Group     string `json:"group,omitzero"`     // The group whose members get the attribute. If it is absent, everybody gets it.
	VLAN      int64  `json:"vlan,omitzero"`      // from 1 to 4094
	Attribute string `json:"attribute,omitzero"` // its number, as TYPE or VENDOR.TYPE
	Text      string `json:"text,omitzero"`      // the value of an attribute that is a text
	Integer   *int64 `json:"integer,omitzero"`   // the value of an attribute that is a number
}

// UnconfirmedDevice is an access point, gateway or switch that has not confirmed that it disconnected a person.
type UnconfirmedDevice struct {
	ClientID string `json:"client_id,omitzero"` // The client_id of the RADIUS client. Absent if a node could not be reached.
	Address  string `json:"address,omitzero"`   // The address of the device. Absent if a node could not be reached.
	Station  string `json:"station,omitzero"`   // the person's phone or laptop, as the device named it in Calling-Station-Id
	Reason   string `json:"reason"`             // why it is not confirmed, as a sentence
}

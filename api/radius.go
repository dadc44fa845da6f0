package api

// RADIUSOptions are the settings of a client whose protocol is radius.
type RADIUSOptions struct {
	// The attributes that are sent to the device in an Access-Accept. A person gets the first VLAN in the list that applies to them. Any
	// other attribute may be listed for several of the person's groups. The person then gets only the values for the first of these
	// groups.
	Attributes []RADIUSAttribute `json:"attributes,omitempty"`
	// Whether to accept password requests that have no Message-Authenticator. Older versions of pam_radius send such requests. Accepting
	// them weakens the protocol.
	MessageAuthenticatorOptional bool `json:"message_authenticator_optional,omitzero"`
	// The UDP port on which the devices listen for Disconnect-Request. The default is 3799.
	DisconnectPort int64 `json:"disconnect_port,omitzero"`
	// Set to true to send no Disconnect-Request when a person's access ends.
	NoDisconnect bool `json:"no_disconnect,omitzero"`
	// SHA-256 fingerprints of the certificates that the devices must show for RadSec. Such devices may use the shared secret `radsec`.
	Certificates []string `json:"certificates,omitempty"`
}

// RADIUSAttribute is a VLAN, or an attribute with its value.
type RADIUSAttribute struct {
	// The group whose members get the attribute. If this field is absent, everybody gets the attribute.
	Group     string `json:"group,omitzero"`
	VLAN      int64  `json:"vlan,omitzero"`      // The VLAN ID, from 1 to 4094.
	Attribute string `json:"attribute,omitzero"` // The attribute's number, written as TYPE or VENDOR.TYPE.
	// The attribute's value, if it is text.
	Text string `json:"text,omitzero"`
	// The attribute's value, if it is a number.
	Integer *int64 `json:"integer,omitzero"`
}

// UnconfirmedDevice is an access point, gateway or switch that has not confirmed that it disconnected a person.
type UnconfirmedDevice struct {
	ClientID string `json:"client_id,omitzero"` // The client_id of the RADIUS client. Absent if a node could not be reached.
	Address  string `json:"address,omitzero"`   // The address of the device. Absent if a node could not be reached.
	Station  string `json:"station,omitzero"`   // the person's phone or laptop, as the device named it in Calling-Station-Id
	Reason   string `json:"reason"`             // A sentence that explains why the disconnection is not confirmed.
}

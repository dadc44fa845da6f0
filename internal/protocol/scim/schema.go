package scim

import (
	"slices"
	"strings"
)

// The schemas that resources and messages name.
const (
	schemaUser   = "urn:ietf:params:scim:schemas:core:2.0:User"
	schemaGroup  = "urn:ietf:params:scim:schemas:core:2.0:Group"
	schemaList   = "urn:ietf:params:scim:api:messages:2.0:ListResponse"
	SchemaError  = "urn:ietf:params:scim:api:messages:2.0:Error" // of refusals
	schemaConfig = "urn:ietf:params:scim:schemas:core:2.0:ServiceProviderConfig"
	schemaType   = "urn:ietf:params:scim:schemas:core:2.0:ResourceType"
	schemaSchema = "urn:ietf:params:scim:schemas:core:2.0:Schema"
)

// kind is the type of an attribute (RFC 7643 §2.3).
type kind string

const (
	text      kind = "string"
	boolean   kind = "boolean"
	instant   kind = "dateTime"
	reference kind = "reference"
	complexed kind = "complex"
)

// attribute is one member of a resource.
type attribute struct {
	name     string
	kind     kind
	about    string
	sub      []attribute
	multi    bool
	readOnly bool
	required bool
	exact    bool // letter case counts
	unique   bool
	dropped  bool // may be sent, and is not kept
	values   []string
	refers   []string // to which types of resources
}

// resourceType is what the attributes of Users or Groups are.
type resourceType struct {
	name, endpoint, schema, about string
	attributes                    []attribute
	// others are further attributes of the RFC that are not kept. Filters may ask for them.
	others []string
}

// Attributes that every resource has (RFC 7643 §3.1).
var (
	idAttribute   = attribute{name: "id", kind: text, about: "The id of the account or role.", readOnly: true, exact: true, unique: true}
	keyAttribute  = attribute{name: "externalId", kind: text, about: "The ID of this resource in the directory.", exact: true}
	metaAttribute = attribute{name: "meta", kind: complexed, about: "About the resource itself.", readOnly: true, sub: []attribute{
		{name: "resourceType", kind: text, readOnly: true, exact: true},
		{name: "created", kind: instant, readOnly: true},
		{name: "lastModified", kind: instant, readOnly: true},
		{name: "location", kind: reference, readOnly: true, exact: true},
		{name: "version", kind: text, readOnly: true, exact: true},
	}}
)

// labels are the parts of a value of which there may be several. usual is the type of the one that is kept.
func labels(about, usual string) []attribute {
	return []attribute{
		{name: "value", kind: text, about: about, required: true},
		{name: "type", kind: text, about: "The kind of email address or phone number, such as \"" + usual + "\".", values: []string{usual}},
		{name: "primary", kind: boolean, about: "Whether this value is the preferred one."},
		{name: "display", kind: text, dropped: true},
		{name: "$ref", kind: reference, dropped: true},
	}
}

var users = resourceType{
	name: "User", endpoint: "/Users", schema: schemaUser, about: "People who log in",
	attributes: []attribute{
		idAttribute, keyAttribute, metaAttribute,
		{name: "userName", kind: text, about: "The unique name by which your SCIM client, such as Entra ID or Okta, identifies the person. Often an email address.", required: true, unique: true},
		{name: "name", kind: complexed, about: "The parts of the name.", sub: []attribute{
			{name: "familyName", kind: text, about: "The last name."},
			{name: "givenName", kind: text, about: "The first name."},
			{name: "formatted", kind: text, dropped: true},
			{name: "middleName", kind: text, dropped: true},
			{name: "honorificPrefix", kind: text, dropped: true},
			{name: "honorificSuffix", kind: text, dropped: true},
		}},
		{name: "displayName", kind: text, about: "The name that others see."},
		{name: "locale", kind: text, about: "A language tag such as de-AT."},
		{name: "active", kind: boolean, about: "Whether the account is enabled. Setting this attribute to false revokes the person's tokens. By the time Keystone confirms the change, every node refuses those tokens."},
		{name: "emails", kind: complexed, about: "Keystone stores only one address. It prefers the primary address, then the work address, then the first in the list.", multi: true, required: true, sub: labels("The address.", "work")},
		{name: "phoneNumbers", kind: complexed, about: "Keystone stores only the mobile number. It must be in international format.", multi: true, sub: labels("The number.", mobile)},
		{name: "groups", kind: complexed, about: "The person's groups and roles. To change them, update the group.", multi: true, readOnly: true, sub: []attribute{
			{name: "value", kind: text, about: "The id of the group. Keystone's roles also appear as groups in SCIM.", readOnly: true, exact: true},
			{name: "display", kind: text, about: "The name of the group.", readOnly: true},
			{name: "$ref", kind: reference, about: "The URL of the group.", readOnly: true, exact: true, refers: []string{"Group"}},
		}},
	},
	others: []string{
		"nickName", "profileUrl", "title", "userType", "preferredLanguage", "timezone", "password", "ims", "photos", "addresses", "entitlements", "roles", "x509Certificates",
		"employeeNumber", "costCenter", "organization", "division", "department", "manager", // which Entra ID names without their extension
	},
}

var groups = resourceType{
	name: "Group", endpoint: "/Groups", schema: schemaGroup, about: "Groups and roles",
	attributes: []attribute{
		idAttribute, keyAttribute, metaAttribute,
		{name: "displayName", kind: text, about: "The group's name in the directory. Keystone usually also creates a role with a similar name, and gives that role to the group's members.", required: true, unique: true},
		{name: "members", kind: complexed, about: "The people and groups that are members.", multi: true, sub: []attribute{
			{name: "value", kind: text, about: "The id of the member.", exact: true},
			{name: "display", kind: text, dropped: true},
			{name: "type", kind: text, about: "Whether the member is a user or a group.", values: []string{"User", "Group"}},
			{name: "$ref", kind: reference, about: "The URL of the member.", readOnly: true, exact: true, refers: []string{"User", "Group"}},
		}},
	},
}

// find returns the attribute of a name, in which letter case does not count (RFC 7643 §2.1).
func find(all []attribute, name string) (attribute, bool) {
	i := slices.IndexFunc(all, func(a attribute) bool { return strings.EqualFold(a.name, name) })
	if i < 0 {
		return attribute{}, false
	}
	return all[i], true
}

// attribute finds one of the resource. What Keystone does not keep is dropped, if that is harmless.
func (t *resourceType) attribute(name string) (attribute, bool) {
	if a, ok := find(t.attributes, t.local(name)); ok {
		return a, true
	}
	return attribute{name: name, dropped: true}, isHarmless(t.local(name))
}

// local is the name of an attribute without the schema of the resource in front (RFC 7644 §3.10).
func (t *resourceType) local(name string) string {
	if prefix := t.schema + ":"; len(name) > len(prefix) && strings.EqualFold(name[:len(prefix)], prefix) {
		return name[len(prefix):]
	}
	return name
}

// core begins the names of the schemas whose attributes are known here. One that cannot be found among them is a mistake, and to pass it
// over could leave an account open.
const core = "urn:ietf:params:scim:schemas:core:"

// isExtension tells whether a name is that of an extension or of an attribute in one.
func isExtension(name string) bool {
	begins := func(with string) bool { return len(name) > len(with) && strings.EqualFold(name[:len(with)], with) }
	return begins("urn:") && !begins(core)
}

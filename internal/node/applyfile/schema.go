package applyfile

import (
	"reflect"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/openapi"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/shorthand"
	"github.com/keystone-auth/keystone/internal/state/settings"
)

type object = map[string]any

// Schema returns the JSON Schema of a file, for editors. It is that of the API, with references in place of secrets.
func Schema() ([]byte, error) {
	var defs map[string]object
	if err := json.Unmarshal(openapi.Definitions(reflect.TypeFor[api.Configuration]()), &defs); err != nil {
		return nil, err
	}

	for _, def := range defs {
		members, _ := def["properties"].(object)
		for name, member := range members {
			if isSecret(name) {
				members[name] = object{"$ref": "#/$defs/Secret", "description": member.(object)["description"]}
			}

			if durationUnits[name] != 0 {
				members[name] = object{"anyOf": []any{member, object{"type": "string"}}, "description": member.(object)["description"]}
			}

			if isAttachment(name) {
				members[name] = object{
					"anyOf":       []any{member, object{"$ref": "#/$defs/Attachment"}},
					"description": member.(object)["description"],
				}
			}
		}
	}

	defs["Attachment"] = object{
		"type": "object", "required": []string{"file"}, "additionalProperties": false,
		"properties": object{"file": object{
			"type":        "string",
			"description": "The file to read. A relative path starts at the folder of the configuration file.",
		}},
	}

	defs["Secret"] = object{
		"type": "object", "minProperties": 1, "maxProperties": 1, "additionalProperties": false,
		"properties": object{
			"file": object{
				"type":        "string",
				"description": "The file that holds the secret. A relative path starts at the folder of the configuration file.",
			},
			"env": object{"type": "string", "description": "The environment variable that holds the secret."},
		},
	}

	grants := append(shorthand.ShortGrants(), iam.GrantTypes...)
	client := defs["ClientSpec"]["properties"].(object)
	client["kind"].(object)["enum"] = shorthand.ClientKindNames()
	client["grant_types"].(object)["items"] = object{"enum": slices.Compact(slices.Sorted(slices.Values(grants)))}

	defs["ClientSpec"]["required"] = []string{"client_id"}
	root := defs["Configuration"]
	delete(defs, "Configuration")
	root["properties"].(object)["settings"] = settingsSchema()
	root["patternProperties"] = object{`^(x-|\$schema$)`: true}
	root["$schema"] = "https://json-schema.org/draft/2020-12/schema"
	root["title"] = "Keystone configuration"
	root["$defs"] = defs
	return json.Marshal(root, json.Deterministic(true), jsontext.WithIndent("  "))
}

func settingsSchema() object {
	members := object{}
	for _, row := range settings.All() {
		kinds := []string{"string", "number", "boolean", "null"}
		if row.List {
			kinds = append(kinds, "array")
		}
		members[row.Name] = object{"type": kinds, "description": row.Doc + ". It must be " + row.Want + "."}
		members[strings.ToLower(row.Name)] = object{"$ref": "#/properties/settings/properties/" + row.Name}
	}

	return object{
		"type": "object", "properties": members, "additionalProperties": false,
		"description": "Settings of the cluster. If you leave a setting out, it keeps its value. The value null restores the default.",
	}
}

package client

import (
	"encoding/json"
	"reflect"
	"strings"
	"sync"

	"github.com/keystone-auth/keystone/api"
)

// introspection reads an answer with its mapped claims. The method is not on [api.Introspection], where it would hide the fields of
// structs that embed that type.
type introspection api.Introspection

// standardMembers are the JSON field names of api.Introspection that no mapped claim can have.
var standardMembers = sync.OnceValue(func() map[string]bool {
	names := map[string]bool{}
	for field := range reflect.TypeFor[api.Introspection]().Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		names[name] = true
	}

	delete(names, "org_id")
	delete(names, "org_name")
	delete(names, "is_robot")
	return names
})

// UnmarshalJSON implements [json.Unmarshaler].
func (i *introspection) UnmarshalJSON(text []byte) error {
	var members map[string]any
	if err := json.Unmarshal(text, &members); err != nil {
		return err
	}

	for name, value := range members {
		if standardMembers()[name] {
			continue
		}
		if i.Claims == nil {
			i.Claims = map[string]any{}
		}

		i.Claims[name] = value
	}

	// In a cluster without organizations or robots, these can be mapped claims of any type.
	answer := struct {
		*api.Introspection
		OrgID   any `json:"org_id"`
		OrgName any `json:"org_name"`
		IsRobot any `json:"is_robot"`
	}{Introspection: (*api.Introspection)(i)}
	err := json.Unmarshal(text, &answer)

	i.OrgID, _ = answer.OrgID.(string)
	i.OrgName, _ = answer.OrgName.(string)
	i.IsRobot, _ = answer.IsRobot.(bool)
	return err
}

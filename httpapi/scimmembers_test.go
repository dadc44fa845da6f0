package httpapi_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// roster is a directory that names people and groups, and not their IDs.
type roster struct {
	*directory
	ids map[string]string
}

func newRoster(t *testing.T) roster {
	s := newStack(t)
	r := roster{newDirectory(s, "okta", "Basic", "admin:users admin:roles"), map[string]string{}}
	for _, name := range []string{"root", "alice", "bob"} {
		r.ids[name] = get[api.User](s, s.asRoot(fetch("/admin/users/"+name))).ID
	}

	r.ids["deleted"] = iam.NewID().String()
	r.ids["foreign"] = "00u1abcd"
	r.addGroup("inner", "")
	r.addGroup("other", "")
	return r
}

func (r roster) addGroup(name, moreFields string) {
	r.ids[name] = get[api.Group](r.stack, r.asRoot(post("/admin/groups", `{"name":"`+name+`"`+moreFields+`}`))).ID
}

func (r roster) list(names string) string {
	var all []string
	for name := range strings.FieldsSeq(names) {
		all = append(all, `{"value":"`+r.ids[name]+`"}`)
	}
	return "[" + strings.Join(all, ",") + "]"
}

func (r roster) whole(group, members string) string {
	return `{"displayName":"` + group + `","members":` + r.list(members) + `}`
}

func (r roster) operation(op, members string) string {
	return `{"op":"` + op + `","path":"members","value":` + r.list(members) + `}`
}

func patchOf(operations ...string) string {
	return patchOp + "[" + strings.Join(operations, ",") + "]}"
}

// fill sets the members as an administrator, who may change everybody.
func (r roster) fill(group, members string) {
	r.t.Helper()
	admin := &directory{r.stack, "Bearer " + r.admin.AccessToken}
	if a := admin.send("PUT", "/Groups/"+r.ids[group], r.whole(group, members)); a.status != 200 {
		r.t.Fatalf("filling %s with %s: %d %s", group, members, a.status, a.body)
	}
}

// namesIn returns the people and groups whose IDs are in an answer.
func (r roster) namesIn(a answer) string {
	var names []string
	for name, id := range r.ids {
		if strings.Contains(a.body, id) {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return strings.Join(names, " ")
}

func (r roster) members(group string) string {
	a := r.send("GET", "/Groups/"+r.ids[group]+"?attributes=members.value", "")
	a.body = strings.ReplaceAll(a.body, r.ids[group], "")
	return r.namesIn(a)
}

// push is a request about the group "team", with its members before and after.
type push struct {
	name, before, method, body string
	status                     int
	after                      string
}

func (r roster) check(p push, header ...string) {
	r.t.Helper()
	r.fill("team", p.before)

	a := r.send(p.method, "/Groups/"+r.ids["team"], p.body, header...)
	if after := r.members("team"); a.status != p.status || after != p.after {
		r.t.Errorf("%s: got %d with %q, want %d with %q: %s", p.name, a.status, after, p.status, p.after, a.body)
	}
}

func TestRefusedListsStillRemoveLeavers(t *testing.T) {
	for _, kind := range []string{"groups", "roles"} {
		t.Run(kind, func(t *testing.T) {
			r := newRoster(t)
			r.ids["team"] = decoded[made](t, r.do(r.operator, post("/admin/"+kind, `{"name":"team"}`))).ID
			team := func(members string) string { return r.whole("team", members) }
			removeBob := r.operation("remove", "bob")

			for _, p := range []push{
				{"an administrator joins", "bob", "PUT", team("alice root"), 403, ""},
				{"an administrator leaves", "bob root", "PUT", team("alice"), 403, "root"},
				{"an administrator stays", "bob root", "PUT", team("alice root"), 200, "alice root"},
				{"a deleted account", "alice bob", "PUT", team("alice deleted"), 400, "alice"},
				{"both", "bob root", "PUT", team("alice deleted"), 400, "root"},
				{"an empty list", "bob root", "PUT", team(""), 403, "root"},
				{"a patched list", "bob", "PATCH", patchOf(r.operation("replace", "alice root")), 403, ""},
				{"two operations", "bob", "PATCH", patchOf(r.operation("add", "alice deleted"), removeBob), 400, ""},
				{"back again", "bob", "PATCH", patchOf(removeBob, r.operation("add", "bob root")), 403, "bob"},
				{"all leave", "bob root", "PATCH", patchOf(`{"op":"remove","path":"members"}`), 403, "root"},
				{"no list", "bob root", "PUT", `{"displayName":"team"}`, 403, "bob root"},
				{"no name", "bob", "PUT", r.whole("", "root"), 400, "bob"},
				{"no ID", "bob", "PUT", `{"displayName":"team","members":[{"value":""}]}`, 400, "bob"},
				{"a foreign ID", "alice bob", "PUT", team("alice foreign"), 400, "alice"},
				{"a foreign ID joins", "bob", "PATCH", patchOf(r.operation("add", "alice foreign"), removeBob), 400, ""},
				{"a foreign ID leaves", "alice bob", "PATCH", patchOf(r.operation("remove", "bob foreign")), 400, "alice"},
				{"a bad path", "bob", "PATCH", patchOf(removeBob, `{"op":"remove","path":"members.type"}`), 400, "bob"},
			} {
				r.check(p)
			}

			outdated := []string{"If-Match", `"` + r.ids["team"] + `-1"`}
			r.check(push{"outdated", "bob", "PUT", r.whole("renamed", "root"), 412, "bob"}, outdated...)
			r.check(push{"outdated and refused", "bob", "PUT", team("deleted"), 400, "bob"}, outdated...)

			r.log.FailWith(iam.Unavailable(time.Second, "There is no leader."))
			if a := r.send("PUT", "/Groups/"+r.ids["team"], team("root")); a.status != 503 {
				t.Errorf("a removal that fails: got %d, want 503: %s", a.status, a.body)
			}
		})
	}
}

func TestRefusedListsWithNestedGroups(t *testing.T) {
	r := newRoster(t)
	r.ids["team"] = decoded[made](t, r.send("POST", "/Groups", `{"displayName":"team"}`)).ID
	r.addGroup("operators", `,"roles":["admin"]`)

	// This chain has no room for another level, which only the state machine finds.
	r.addGroup("level0", "")
	for i := 1; i < iam.MaxGroupDepth; i++ {
		r.addGroup(fmt.Sprint("level", i), fmt.Sprintf(`,"parents":["level%d"]`, i-1))
	}

	team := func(members string) string { return r.whole("team", members) }
	for _, p := range []push{
		{"an administrator", "bob inner", "PUT", team("other root"), 403, ""},
		{"their group joins", "bob inner", "PUT", team("alice other operators"), 403, ""},
		{"their group leaves", "bob inner operators", "PUT", team("other"), 403, "operators"},
		{"a cycle", "bob", "PUT", team("alice other team"), 400, ""},
		{"too deep", "bob inner", "PUT", team("alice inner other level0"), 400, "inner"},
		{"a deletion", "bob inner root", "DELETE", "", 403, "root"},
	} {
		r.check(p)
	}

	r.check(push{"an outdated deletion", "bob", "DELETE", "", 412, "bob"}, "If-Match", `"outdated"`)

	fresh := func(members string) string { return r.whole("fresh", members) }
	r.run([]step{
		{"a new group with an administrator", "POST", "/Groups", fresh("alice root"), 403, nil, nil},
		{"with their group", "POST", "/Groups", fresh("other operators"), 403, nil, nil},
		{"with a deleted account", "POST", "/Groups", fresh("alice deleted"), 400, nil, nil},
		{"nested too deeply", "POST", "/Groups", fresh("alice other level0"), 400, nil, nil},
		{"no group or role is left", "GET", "/Groups", "", 200, nil, []string{"fresh"}},
		{"the retry", "POST", "/Groups", fresh("alice other"), 201, nil, nil},
		{"a taken name comes first", "POST", "/Groups", fresh("root"), 409, nil, nil},
	})
}

func TestRefusalTellsOfRemovals(t *testing.T) {
	r := newRoster(t)
	r.addGroup("team", "")
	r.fill("team", "alice bob root")

	path := "/Groups/" + r.ids["team"]
	removals := []string{"the permitted removals were made"}
	r.run([]step{
		{"nobody leaves", "PUT", path, r.whole("team", "alice bob root deleted"), 400, []string{"been deleted"}, removals},
		{"nobody may leave", "PUT", path, r.whole("team", "alice bob"), 403, nil, removals},
		{"bob leaves", "PUT", path, r.whole("team", "alice"), 403, removals, nil},
		{"alice leaves", "PUT", path, r.whole("team", "root deleted"), 400, removals, nil},
	})
}

func TestTheLastAdministratorHoldsBackNoRemoval(t *testing.T) {
	r := newRoster(t)
	r.addGroup("team", `,"roles":["admin"]`)
	r.fill("team", "root")
	r.asOperator(patch("/admin/users/root", `{"roles":["user"]}`))

	// Bob is disabled, so he can't take the last administrator's place.
	r.asOperator(patch("/admin/users/bob", `{"groups":["team"],"is_active":false}`))
	a := r.do(r.operator, call{method: "PUT", path: "/scim/v2/Groups/" + r.ids["team"], json: r.whole("team", "")})
	if after := r.members("team"); a.status != 409 || after != "root" {
		t.Errorf("got %d with %q, want 409 with root: %s", a.status, after, a.body)
	}
}

func TestSCIMAddsNothingForNull(t *testing.T) {
	r := newRoster(t)
	r.addGroup("team", "")
	bob := `members[value eq \"` + r.ids["bob"] + `\"]`
	for operation, after := range map[string]string{
		`{"op":"add","path":"members","value":null}`:     "bob",
		`{"op":"Add","value":{"members":null}}`:          "bob",
		`{"op":"add","path":"` + bob + `","value":null}`: "bob",
		`{"op":"add","path":"members","value":[]}`:       "bob",
		`{"op":"replace","path":"members","value":null}`: "",
		`{"op":"remove","path":"members","value":null}`:  "",
	} {
		r.check(push{operation, "bob", "PATCH", patchOf(operation), 204, after})
	}

	const eve = `{"userName":"eve@example.com","phoneNumbers":[{"type":"mobile","value":"+49301234567"}]}`
	addNull := patchOf(`{"op":"add","value":{"phoneNumbers":null,"emails":null}}`)
	r.run([]step{
		{"eve", "POST", "/Users", eve, 201, nil, nil},
		{"a user's lists", "PATCH", "/Users/{eve}", addNull, 200, []string{"+49301234567", `"emails"`}, nil},
	})
}

func TestSCIMFiltersByMembers(t *testing.T) {
	r := newRoster(t)
	for group, members := range map[string]string{"one": "alice", "two": "alice bob", "nest": "inner"} {
		r.addGroup(group, "")
		r.fill(group, members)
	}

	ids := strings.NewReplacer("ALICE", r.ids["alice"], "BOB", r.ids["bob"])
	find := func(filter string) answer {
		withoutRoles := `displayName ne "user" and displayName ne "admin" and displayName ne "service" and `
		return r.send("GET", filtered("/Groups", withoutRoles+ids.Replace(filter))+"&attributes=id", "")
	}

	for filter, want := range map[string]string{
		`members pr`:                                   "nest one two",
		`MEMBERS.value pr`:                             "nest one two",
		`members ne null`:                              "nest one two",
		`members eq null`:                              "inner other",
		`not (members pr)`:                             "inner other",
		`members eq "BOB"`:                             "two",
		`not (members eq "ALICE")`:                     "inner nest other",
		`members[value ne "ALICE"]`:                    "nest two",
		`members[value ne "BOB"]`:                      "nest one two",
		`members.type eq "Group"`:                      "nest",
		`members[type ne "Group"]`:                     "one two",
		`members[value ne "ALICE" and value ne "BOB"]`: "nest",
		`members[not (value eq "ALICE")]`:              "nest two",
	} {
		if a := find(filter); a.status != 200 || r.namesIn(a) != want {
			t.Errorf("%s: got %d with %q, want %q: %s", filter, a.status, r.namesIn(a), want, a.body)
		}
	}

	for _, filter := range []string{`members ne "BOB"`, `members.value sw "0"`, `members[value gt "0"]`} {
		if a := find(filter); a.status != 400 || !strings.Contains(a.body, "invalidFilter") {
			t.Errorf("%s: got %d, want 400: %s", filter, a.status, a.body)
		}
	}
}

func TestSCIMPreferredLanguage(t *testing.T) {
	d := newDirectory(newStack(t), "entra", "Basic", "admin:users")
	eve := func(fields string) string { return `{"userName":"eve@example.com",` + fields + `}` }
	prefer := func(tag string) string {
		return patchOf(`{"op":"Add","path":"preferredLanguage","value":"` + tag + `"}`)
	}
	locale := func(tag string) []string { return []string{`"locale":"` + tag + `"`} }
	none := []string{"locale", "preferredLanguage"}

	d.run([]step{
		{"eve", "POST", "/Users", eve(`"preferredLanguage":"de-DE"`), 201, locale("de-DE"), nil},
		{"she has a locale", "PATCH", "/Users/{eve}", prefer("fr"), 200, locale("de-DE"), nil},
		{"both", "PUT", "/Users/{eve}", eve(`"preferredLanguage":"de","locale":"es"`), 200, locale("es"), nil},
		{"a list", "PUT", "/Users/{eve}", eve(`"preferredLanguage":" da ;q=0.9, en;q=0.8"`), 200, locale("da"), nil},
		{"bad locale", "PUT", "/Users/{eve}", eve(`"PreferredLanguage":"pt_BR","locale":"?"`), 200, locale("pt-BR"), nil},
		{"any language", "PUT", "/Users/{eve}", eve(`"preferredLanguage":"*"`), 200, nil, none},
		{"no string", "PUT", "/Users/{eve}", eve(`"preferredLanguage":["de"]`), 200, nil, none},
		{"she has no locale", "PATCH", "/Users/{eve}", prefer("fr"), 200, locale("fr"), nil},
		{"removed", "PATCH", "/Users/{eve}", patchOf(`{"op":"remove","path":"preferredLanguage"}`), 200, locale("fr"), nil},
		{"a filter", "GET", filtered("/Users", `preferredLanguage eq "fr"`), "", 200, nil, nil},
	})
}

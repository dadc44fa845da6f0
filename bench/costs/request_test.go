//go:build clusters

package costs_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"strconv"
	"strings"

	"github.com/keystone-auth/keystone/bench/fill"
	"github.com/keystone-auth/keystone/httpapi/engine"
)

// attempt is one measurement of a row, with the requests that prepare it.
type attempt struct {
	*company
	variables map[string]string
}

func (c *company) newAttempt() *attempt {
	c.serial++
	a := &attempt{company: c, variables: maps.Clone(c.facts)}
	a.variables["n"] = strconv.Itoa(c.serial)
	return a
}

// expand fills in the variables. $person is somebody whom no other attempt has changed, and $newcomer a new person
// who can sign in.
func (a *attempt) expand(text string) string {
	return os.Expand(text, func(name string) string {
		if value, known := a.variables[name]; known {
			return value
		}

		switch name {
		case "person":
			a.used++
			a.variables[name] = fill.Username(a.used)
		case "person_id":
			a.variables[name] = a.idOf(a.expand("$person"))
		case "newcomer":
			a.variables[name] = a.hire(a.expand("newcomer-$n"))
		case "newcomer_token":
			a.variables[name] = a.tokenOf(a.expand("$newcomer"), "")
		default:
			a.b.Errorf("%s has an unknown variable: %s", text, name)
		}
		return a.variables[name]
	})
}

// prepare creates what a row needs, and returns its request.
func (a *attempt) prepare(r row) (*http.Request, error) {
	if r.after != "" {
		if err := a.runFirst(firstRow(r.after)); err != nil {
			return nil, err
		}
	}

	route := routes()[r.route]
	path, err := a.pathOf(r, route)
	if err != nil {
		return nil, err
	}

	query := strings.NewReplacer(" ", "%20", `"`, "%22").Replace(a.expand(r.query))
	url := a.facts["url"] + path + "?" + query
	body := a.expand(r.body)
	request, err := http.NewRequestWithContext(a.b.Context(), route.Method, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}

	if strings.HasPrefix(body, "{") {
		request.Header.Set("Content-Type", "application/json")
	} else if body != "" {
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}

	a.identify(request, cmp.Or(r.as, usualCaller(route)))
	return request, nil
}

func (a *attempt) pathOf(r row, route engine.Route) (string, error) {
	path := route.Path
	for _, p := range r.parameters() {
		if p.madeBy != "" {
			maker := firstRow(p.madeBy)
			maker.as = cmp.Or(r.as, maker.as)
			if err := a.runFirst(maker); err != nil {
				return "", err
			}
		}
		path = strings.Replace(path, p.name, a.expand(p.value), 1)
	}
	return path, nil
}

// runFirst sends a request that is not measured. The text fields of its answer become variables, such as ${made.id}.
func (a *attempt) runFirst(r row) error {
	request, err := a.prepare(r)
	if err != nil {
		return err
	}

	answer, err := a.send(request)
	if err != nil {
		return fmt.Errorf("%s: %w", r.route, err)
	}

	var fields map[string]any
	_ = json.Unmarshal(answer, &fields) // some answers are empty
	a.remember(fields)

	if r.route == "POST /admin/clients" {
		a.variables["made.id"] = a.variables["made.client_id"]
	}
	return nil
}

// remember also looks into nested objects, because some answers wrap what was created. Outer fields count before those.
func (a *attempt) remember(fields map[string]any) {
	for _, value := range fields {
		if nested, isObject := value.(map[string]any); isObject {
			a.remember(nested)
		}
	}

	for name, value := range fields {
		if text, isText := value.(string); isText {
			a.variables["made."+name] = text
		}
	}
}

func (a *attempt) identify(request *http.Request, as caller) {
	switch as {
	case nobody:
	case shop:
		request.SetBasicAuth("shop", a.facts["shop_secret"])
	case browser:
		request.Header.Set("Cookie", a.facts["cookies"])
	default:
		request.Header.Set("Authorization", "Bearer "+a.expand(string(as)))
	}
}

// send returns an error for a refusal, because its cost would say nothing about the route.
func (c *company) send(request *http.Request) ([]byte, error) {
	response, err := c.browser.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	answer, err := io.ReadAll(response.Body)
	location := response.Header.Get("Location")

	isRefused := response.StatusCode >= http.StatusBadRequest
	if isRefused || strings.Contains(location, "/login") || strings.Contains(location, "error=") {
		return nil, fmt.Errorf("status %d %s: %.300s", response.StatusCode, location, answer)
	}
	return answer, err
}

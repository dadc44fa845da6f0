package proxyconfig

import "slices"

// nginxAPIs writes the APIs of one host, which share their headers and the location that asks Keystone.
func (w *writer) nginxAPIs(apis []*site) {
	var headers []string
	for _, s := range apis {
		for _, header := range s.Headers {
			if !slices.Contains(headers, header) {
				headers = append(headers, header)
			}
		}
	}

	w.setSite(apis[0])
	w.write(`

    # The APIs get these headers. X-Auth-Claims has all claims, also those that are newer than this file.`)
	w.nginxToSite(headers, "    ")

	for _, s := range apis {
		w.setSite(s)
		w.write(`

    # Protects the API "{{client}}": Keystone checks each request by the API's routes.`)
		if s.Path != "" { // nginx would redirect this path to the one with a slash
			w.nginxAPILocation(s, "= {{path}}")
		}
		w.nginxAPILocation(s, "{{path}}/")
	}

	const toKeystone = `proxy_pass {{nodes}}/api/v1/auth/verify?application=$keystone_api&mode=$keystone_mode{{options}};`
	w.write(`

    # Asks Keystone whether a request may pass. After a refusal, it asks again for the answer to the caller.
    location ~ ^/_keystone/api/(?<keystone_mode>check|explain)(/401)?$ {
        internal;
        ` + toKeystone + `
        proxy_method GET;`)
	w.nginxOriginalRequest("$keystone_method", len(headers))
	w.write(`
        # If your http block has add_header lines, repeat them here. Leave out those for CORS, which Keystone sets.`)
	w.write(nginxAnswerID + `
        # After a 401, nginx has already copied WWW-Authenticate from the check.
        location ~ /401$ {
            internal;
            ` + toKeystone + `
            proxy_hide_header WWW-Authenticate;
            proxy_hide_header X-Request-ID;
        }
    }`)
}

func (w *writer) nginxAPILocation(s *site, location string) {
	w.write(`
    location ` + location + ` {
        set $keystone_api {{client}};
        set $keystone_method $request_method;
        auth_request /_keystone/api/check;
        error_page 401 = /_keystone/api/explain/401;
        error_page 403 500 = /_keystone/api/explain;
        # If your http block has add_header lines, repeat them here.`)
	w.nginxPassToSite(s)
}

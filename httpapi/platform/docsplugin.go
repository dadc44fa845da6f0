package platform

// swaggerStyle fits the page to the screen. The forms of the Authorize dialog are taller than the dialog, so the buttons
// and the error of a form stay at the lower edge while that form is in sight. No response has links.
const swaggerStyle = `
.swagger-ui .scope-def { display: none }
.swagger-ui .scopes { max-height: 9em; overflow: auto }
.swagger-ui .dialog-ux .modal-ux-content {
	max-height: min(540px, 100dvh - 70px);
	padding: 0 min(20px, 1vw);
	scroll-padding-bottom: 60px;
}
.swagger-ui .auth-btn-wrapper { position: sticky; bottom: 0; background: #fff; border-top: 1px solid #ebebeb }
.swagger-ui .auth-container .errors { position: sticky; bottom: 56px; margin: 0 }
.swagger-ui .response-col_links { display: none }
.swagger-ui .responses-inner { overflow-x: auto }
.swagger-ui .opblock .opblock-section-header { flex-wrap: wrap; row-gap: 8px }
`

// swaggerPlugin adapts the OpenAPI document in the browser, so that calls can be tried in Swagger UI. The served
// document stays as it is.
const swaggerPlugin = `
const operationsOf = (spec) => Object.values(spec.paths).flatMap(Object.values);

/* The form for HTTP Basic looks like the form for users, and says "Authorized" for any password.
   oauth2 comes first, because most people have a password and no token. */
function keepTokenSchemes(spec) {
	const {bearer, oauth2} = spec.components.securitySchemes;
	const shown = {oauth2, bearer};
	spec.components.securitySchemes = shown;

	const isShown = (requirement) => Object.keys(requirement).every((name) => name in shown);
	for (const operation of operationsOf(spec)) {
		operation.security &&= operation.security.filter(isShown);
	}
}

/* Swagger UI sends examples as values. A call with a made-up If-Match header or client_secret is refused. */
function emptyOptionalInputs(spec) {
	const resolve = (kind, item) => item.$ref ? spec.components[kind][item.$ref.split('/').pop()] : item;

	for (const operation of operationsOf(spec)) {
		const parameters = (operation.parameters ?? []).map((item) => resolve("parameters", item));
		for (const optional of parameters.filter(({required}) => !required)) {
			delete optional.example;
		}

		const form = operation.requestBody?.content["application/x-www-form-urlencoded"];
		if (!form) continue;

		form.schema = structuredClone(resolve("schemas", form.schema));
		for (const [name, field] of Object.entries(form.schema.properties)) {
			if (!form.schema.required?.includes(name)) {
				field.examples = [field.type === "array" ? [] : ""];
			}
		}
	}
}

/* The resolver for OpenAPI 3.0 drops a description beside $ref, but not beside allOf. */
function keepFieldDescriptions(spec) {
	const fields = Object.values(spec.components.schemas).flatMap(({properties}) => Object.values(properties ?? {}));
	for (const field of fields.filter(({$ref, description}) => $ref && description)) {
		field.allOf = [{$ref: field.$ref}];
		delete field.$ref;
	}
}

/* All OAuth forms belong to one scheme, so each of them would show the error of the one that was submitted. */
let submittedFlow;

function withOwnErrors(props) {
	if (!submittedFlow || submittedFlow === props.schema.get("flow")) return props;

	const allErrors = () => props.errSelectors.allErrors().clear();
	return {...props, errSelectors: {...props.errSelectors, allErrors}};
}

const keystonePlugin = ({fn: {resolveSubtree}}) => ({
	/* The resolver for OpenAPI 3.1 needs seconds whenever a route is opened. */
	fn: {resolveSubtree: (spec, ...rest) => resolveSubtree({...spec, openapi: "3.0.3"}, ...rest)},

	/* Without the checkbox "Send empty value", empty fields are not sent. */
	components: {ParameterIncludeEmpty: () => null},

	wrapComponents: {
		/* The field for a bearer token would take the focus from the username, and scroll the dialog to its end. */
		Input: (Input, {React}) => (props) => React.createElement(Input, {...props, autoFocus: false}),
		oauth2: (Form, {React}) => (props) => React.createElement(Form, withOwnErrors(props)),
	},

	statePlugins: {
		spec: {wrapActions: {
			updateJsonSpec: (update) => (spec) => {
				keepTokenSchemes(spec);
				emptyOptionalInputs(spec);
				keepFieldDescriptions(spec);
				return update(spec);
			},
		}},
		auth: {wrapActions: {
			authorizeRequest: (send) => (request) => {
				submittedFlow = request.auth.schema.get("flow");
				return send(request);
			},
		}},
	},
});
`

// Shows the functions of `/openapi.json`, each with a form to call it. Texts from others are always inserted as text,
// never as HTML.

const state = document.querySelector("#state");
const key = document.querySelector("#key");

/** @param {string} name @param {Record<string, unknown>} properties @param {...(Node | string)} children */
function element(name, properties, ...children) {
	const made = Object.assign(document.createElement(name), properties);
	made.append(...children);
	return made;
}

/** An example value for the form. @param {any} schema */
function sampleOf(schema) {
	if (typeof schema !== "object") return null;
	if ("const" in schema) return schema.const;
	if (schema.enum) return schema.enum[0];
	if (schema.anyOf) return sampleOf(schema.anyOf[0]);
	if (schema.format === "date-time") return new Date().toISOString();
	if (schema.pattern === "^-?\\d+$") return "0";
	if (schema.type === "string") return "";
	if (schema.type === "number") return 0;
	if (schema.type === "boolean") return false;
	if (schema.type === "array") return (schema.prefixItems ?? []).slice(0, schema.minItems).map(sampleOf);
	if (schema.type !== "object") return null;
	const required = (schema.required ?? []).map((/** @type {string} */ key) => [key, sampleOf(schema.properties[key])]);
	return Object.fromEntries(required);
}

/** @param {string} path @param {any} operation */
function formOf(path, operation) {
	const { schema } = operation.requestBody.content["application/json"];
	const text = JSON.stringify(sampleOf(schema));
	const input = element("textarea", { value: text, rows: 3, spellcheck: false, ariaLabel: "Arguments, a JSON array" });
	const output = element("pre", { hidden: true, ariaLive: "polite" });
	const button = element("button", {}, "Call");
	const form = element("form", {}, element("p", {}, operation.description.replaceAll("`", "")), input, button, output);
	const actorKey = element("input", { required: true });
	if (path.includes("{key}")) input.before(element("label", {}, "Key of the actor ", actorKey));
	form.addEventListener("submit", async (event) => {
		event.preventDefault();
		button.disabled = true;
		output.hidden = false;
		output.textContent = "…";
		output.className = "";
		try {
			await call(path.replace("{key}", encodeURIComponent(actorKey.value)), input.value, output);
		} catch (error) {
			output.textContent = String(error);
			output.className = "wrong";
		}
		button.disabled = false;
	});
	const about = operation.summary === operation.operationId ? "" : ` ${operation.summary}`;
	const title = element("summary", {}, element("strong", {}, operation.operationId), about);
	return element("details", {}, title, form);
}

/** @param {string} path @param {string} body @param {HTMLElement} output */
async function call(path, body, output) {
	const headers = { "content-type": "application/json", ...access() };
	const response = await fetch(path, { method: "POST", headers, body });
	output.className = response.ok ? "" : "wrong";
	if (response.headers.get("content-type") !== "text/event-stream") {
		output.textContent = JSON.stringify(await response.json(), null, 2);
		return;
	}
	output.textContent = "";
	const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
	for (let next = await reader.read(); !next.done; next = await reader.read()) output.append(next.value);
}

/** The header that a gateway with keys wants. */
const access = () => (key.value === "" ? {} : { authorization: `Bearer ${key.value}` });

async function show() {
	const response = await fetch("/openapi.json", { headers: access() });
	const body = await response.json();
	const paths = Object.entries(body.paths ?? {}).filter(([, { post }]) => post);
	if (response.status === 401 || body.components?.securitySchemes) key.parentElement.hidden = false;
	if (!response.ok) state.textContent = body.detail;
	else if (paths.length === 0)
		state.textContent = 'None is offered. The configuration names them: gateway: { expose: ["my-app/*"] }';
	else state.textContent = `${paths.length} exposed. To call one, POST a JSON array of its arguments.`;
	document.querySelector("#functions").replaceChildren(...paths.map(([path, { post }]) => formOf(path, post)));
}

key.addEventListener("change", show);
await show();

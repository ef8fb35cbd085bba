/**
 * Lists the functions of the program. For the selected function there is a form, made from its types, which calls it
 * and shows the result.
 */
import { byId, glyph, html, keep, show, time, whole } from "/elements.mjs";

const NONE =
	"This program has no distributed functions. Functions declared with distributed() appear here, each with a form to call it. A node loads them with --entry.";

let functions;
let chosen;
let counts = new Map();

export function countFunctions(latest) {
	counts = new Map(latest.functions.map((one) => [one.function, one]));
	if (functions !== undefined && !byId("functions").hidden) drawList();
}

/** Reads the types when the page is opened for the first time. Without a build, this takes seconds. */
export async function openFunctions() {
	if (functions !== undefined) return;
	functions = [];
	show(byId("called"), html("p", { class: "soft" }, "Reading the types of the functions …"));
	const response = await fetch("/openapi.json").catch(() => undefined);
	const body = await response?.json().catch(() => undefined);
	if (!response?.ok) {
		functions = undefined;
		show(byId("called"), html("p", { class: "threw" }, body?.detail ?? "The node is not responding."));
		return;
	}
	functions = Object.entries(body.paths).map(([path, { post }]) => ({ path, id: post.operationId, ...post }));
	show(byId("called"), html("p", { class: "soft" }, functions.length > 0 ? "Select a function." : NONE));
	drawList();
	if (functions.length > 0) choose(functions[0]);
}

function drawList() {
	keep(
		byId("list"),
		functions,
		({ id }) => id,
		(one) => {
			const { ok = 0, open = 0 } = counts.get(one.id) ?? {};
			return html(
				"button",
				{ type: "button", "aria-current": String(one === chosen), onclick: () => choose(one) },
				html("span", { class: "cut", title: one.id }, one.id),
				html("span", { class: "num soft" }, open > 0 ? `${whole(open)} in flight` : ok > 0 ? whole(ok) : "idle"),
			);
		},
	);
}

function choose(one) {
	chosen = one;
	drawList();
	const schema = one.requestBody.content["application/json"].schema;
	const fields = (schema.prefixItems ?? []).map((item, at) =>
		fieldOf(item.title ?? `argument ${at + 1}`, item, at < (schema.minItems ?? 0)),
	);
	const rest = schema.items ? [fieldOf("remaining arguments, as a JSON array", {}, false)] : [];
	const button = html("button", { class: "call" }, "Call");
	const [words = "", type = ""] =
		one.description.split(/\n\n(?=`[^`]*`$)/).length > 1
			? one.description.split(/\n\n(?=`[^`]*`$)/)
			: ["", one.description];
	const submit = async (event) => {
		event.preventDefault();
		button.disabled = true;
		button.textContent = "Calling";
		await call(one, fields, rest);
		button.disabled = false;
		button.textContent = "Call";
	};
	show(
		byId("form"),
		html("h2", {}, one.id),
		html("p", {}, words),
		html("p", { class: "soft" }, html("code", {}, type.replaceAll("`", ""))),
		html(
			"form",
			{ onsubmit: submit },
			[...fields, ...rest].map(({ element }) => element),
			button,
		),
	);
	show(byId("called"), html("p", { class: "soft" }, "The result will appear here."));
}

async function call({ path, id }, fields, rest) {
	const begun = performance.now();
	const passed = () => time(performance.now() - begun);
	try {
		const args = fields.map(({ read }) => read());
		const further = rest[0]?.read() ?? "[]";
		if (!further.startsWith("[")) throw new Error("The remaining arguments must be a JSON array.");
		if (JSON.parse(further).length > 0) args.push(further.slice(1, -1));
		while (args.length > 0 && args.at(-1) === undefined) args.pop();
		const body = `[${args.map((one) => one ?? "null")}]`;
		const response = await fetch(path, { method: "POST", headers: { "content-type": "application/json" }, body });
		const text = await response.text();
		if (chosen.id !== id) return;
		const isStream = response.headers.get("content-type") === "text/event-stream";
		const value = isStream ? text : JSON.parse(text);
		if (!response.ok) throw new Error(value.name ? `${value.name}: ${value.detail}` : value.detail);
		// A stream that fails later has the status 200.
		if (isStream && /^event: error$/m.test(text)) throw new Error(text);
		show(
			byId("called"),
			html("p", { class: "state" }, glyph("ok"), html("strong", {}, `ok after ${passed()}`)),
			html("pre", { class: "json" }, isStream ? text : JSON.stringify(value, null, 2)),
		);
	} catch (error) {
		if (chosen.id !== id) return;
		show(
			byId("called"),
			html("p", { class: "state threw" }, glyph("threw"), html("strong", {}, `threw after ${passed()}`)),
			html("pre", { class: "json" }, String(error.message)),
		);
	}
}

/**
 * Creates an element for a value of the schema, and a function that reads it as JSON, so that no integer is rounded.
 * A value without a suitable input field is written as JSON. If an object is optional, all its parts may be empty.
 * A part can still be necessary when the object is there.
 */
function fieldOf(name, schema, isRequired, isNeeded = isRequired) {
	const title = html("span", {}, name, !isNeeded && html("span", { class: "soft" }, " optional"));
	const hint = schema.description && html("span", { class: "soft small" }, schema.description);
	const label = (input) => html("label", {}, title, input, hint);
	if (schema.type === "boolean" && isRequired) {
		const input = html("input", { type: "checkbox" });
		return { element: html("label", { class: "check" }, input, title), read: () => String(input.checked) };
	}
	// A checkbox could not leave an optional value out.
	if (schema.type === "boolean" || schema.enum?.every((one) => typeof one === "string")) {
		const none = isRequired ? [] : [html("option", { value: "" }, "–")];
		const input = html(
			"select",
			{ class: "field" },
			none,
			(schema.enum ?? [true, false]).map((one) => html("option", { value: JSON.stringify(one) }, String(one))),
		);
		return { element: label(input), read: () => input.value || undefined };
	}
	if (schema.type === "object" && schema.properties && !schema.additionalProperties) {
		const parts = Object.entries(schema.properties).map(([key, one]) => [
			key,
			fieldOf(key, one, isRequired && schema.required?.includes(key), schema.required?.includes(key)),
		]);
		const read = () => {
			const entries = parts.map(([key, part]) => [key, part.read()]).filter(([, value]) => value !== undefined);
			if (entries.length === 0 && !isRequired) return undefined;
			return `{${entries.map(([key, value]) => `${JSON.stringify(key)}:${value}`)}}`;
		};
		const legend = html("legend", {}, title);
		return {
			element: html(
				"fieldset",
				{},
				legend,
				parts.map(([, { element }]) => element),
			),
			read,
		};
	}
	const isText = schema.type === "string";
	const isNumber = schema.type === "number" || schema.type === "integer";
	if (isText || isNumber) {
		const input = html("input", {
			class: "field",
			type: isNumber ? "number" : "text",
			step: isNumber ? "any" : undefined,
			required: isRequired && isNumber ? "" : undefined,
		});
		const read = () => {
			if (input.value === "" && !(isText && isRequired)) return undefined;
			if (isText) return JSON.stringify(input.value);
			return String(/^-?\d+$/.test(input.value) ? BigInt(input.value) : Number(input.value));
		};
		return { element: label(input), read };
	}
	const input = html("textarea", { class: "field", rows: "3", spellcheck: "false", placeholder: "JSON" });
	const read = () => {
		const json = input.value.trim();
		// Throws unless it is one value.
		if (json !== "") JSON.parse(json);
		return json || undefined;
	};
	return { element: label(input), read };
}

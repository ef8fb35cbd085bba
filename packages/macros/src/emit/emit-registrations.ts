/**
 * Writes the registrations into the text of a module whose closures were lifted already.
 *
 * E1  nothing inserted has a line break, so that every line keeps its number. Generated codecs are imported, or
 *     returned to be written after the user's last line.
 * E2  a decorator of Skein is removed, and its options are evaluated once, after the class. An `@actor` with its
 *     own module stays if its id is not a literal, or if the class is used while it is defined.
 */
import type MagicString from "magic-string";
import { wantsCheckpoints } from "../find/distributed-options.js";
import type { ActorRegistration, DecoratedActor, FoundFunction, MethodRegistration } from "../find/found-function.js";
import type { NamedFunction, ScannedSource } from "../scan-source.js";
import type { ParsedModule } from "../source/parse-module.js";
import type { Span } from "../source/position.js";
import { forEachChild, type SyntaxNode, statementStart } from "../source/syntax-node.js";
import { addCheckpoints, CHECKPOINT } from "./add-checkpoints.js";
import { bindRun, findRunUses } from "./bind-run.js";

const REGISTER = "__skein_register";
const REGISTER_ACTOR = "__skein_registerActor";
const ACTOR_ENTRY = "__skein_actorEntry";
const REGISTER_ERROR_CLASS = "__skein_registerErrorClass";
const REGISTER_CLASSES = "__skein_registerClasses";
const UNNAMED = "__skein_default";
const CODEC = "__skein_codec";

/** What was generated from the types of one function. */
export interface GeneratedTypes {
	/** 16 hex digits, in the form in which nodes advertise it. */
	readonly contract: string;
	/**
	 * `serves`: earlier contracts whose callers the function still serves. `calls`: earlier contracts of nodes that
	 * callers of this version can still call.
	 */
	readonly serves: readonly string[];
	readonly calls: readonly string[];
	/** Source text of an expression: a function that creates the codec from the codec kit. */
	readonly codec: string;
}

export interface Emission {
	readonly module: ParsedModule;
	readonly text: MagicString;
	/** The functions that were found, with their ids. */
	readonly functions: readonly (FoundFunction & Pick<NamedFunction, "id" | "fullId" | "line">)[];
	readonly errorClasses: ScannedSource["errorClasses"];
	/** Whether the module calls `sendable`, so that threads must import it. */
	readonly hasSendables: boolean;
	readonly packageName: string;
	readonly registerImport: string;
	/** Returns source text for the URL of what worker threads import. */
	readonly moduleUrl: () => string;
	/** The generated parts, by id. */
	readonly types: ReadonlyMap<string, GeneratedTypes> | undefined;
	/** Returns the specifier of the module that exports a codec. Undefined for a codec that this module has itself. */
	readonly importOf: ((codec: string) => string | undefined) | undefined;
}

/** Registrations as JavaScript that goes around the code of a module, which itself stays as it is. */
export interface Additions {
	/** Statements before the module's first one, without their semicolons. */
	readonly first: readonly string[];
	/** Each of these calls becomes the first argument of another one. */
	readonly wraps: readonly (Span & { readonly callee: string; readonly argument: string })[];
	/** This is the source text of the module's own codecs. It is written after the module's last line. */
	readonly codecs: string;
}

/** Returns the source text of the codecs. */
export function emitRegistrations(emission: Emission): string {
	const { module, text, errorClasses, packageName } = emission;
	const codecs = new Codecs(emission.importOf);
	const first = emission.functions.flatMap((found) => emitFunction(emission, found, codecs));
	for (const { name, end, fullId } of errorClasses) {
		const id = JSON.stringify(`${packageName}/${name}`);
		text.appendLeft(end, `;${REGISTER_ERROR_CLASS}(${id}, ${name}, ${JSON.stringify(fullId)});`);
	}
	const statements = [...importsOf(emission, codecs, module.isScript), ...classesOf(emission), ...first];
	// The first statement may have a condition before it already.
	if (statements.length > 0) text.prependRight(prologueEnd(module), `${statements.join("; ")}; `);
	return codecs.text();
}

/**
 * Returns the same registrations without writing them. Undefined if one of them needs a compiler, because it changes the
 * user's code or uses a name that may be another one in the output.
 * @param isScript whether the output is CommonJS
 */
export function additionsOf(emission: Emission, isScript: boolean): Additions | undefined {
	const { module, functions, errorClasses } = emission;
	if (errorClasses.length > 0 || functions.some((one) => hasCheckpoints(one) || findRunUses(module, one, functions)))
		return undefined;
	const codecs = new Codecs(emission.importOf);
	const first: string[] = [];
	const wraps: Additions["wraps"][number][] = [];
	for (const found of emission.functions) {
		const { registration } = found;
		if (registration.how === "hoist") first.push(...emitFunction(emission, found, codecs));
		else if (registration.how === "wrap" && registration.owner === undefined) {
			const { start, end } = registration;
			wraps.push({ start, end, callee: REGISTER, argument: `{ ${infoOf(emission, found, codecs)} }` });
		} else return undefined;
	}
	return {
		first: [...importsOf(emission, codecs, isScript), ...classesOf(emission), ...first],
		wraps,
		codecs: codecs.text(),
	};
}

const classesOf = ({ hasSendables, moduleUrl }: Emission): string[] =>
	hasSendables ? [`${REGISTER_CLASSES}({ module: ${moduleUrl()} })`] : [];

/** The statements that import what the registrations use. */
function importsOf(emission: Emission, codecs: Codecs, isScript: boolean): string[] {
	const { functions, errorClasses, hasSendables, registerImport } = emission;
	const imports: string[] = [];
	const kinds = new Set(functions.map(({ registration }) => registration.how));
	if (kinds.delete("actor")) imports.push(`registerActor as ${REGISTER_ACTOR}`);
	if (kinds.has("member")) imports.push(`actorEntry as ${ACTOR_ENTRY}`);
	kinds.delete("itself");
	if (kinds.size > 0) imports.push(`registerFunction as ${REGISTER}`);
	if (functions.some(hasCheckpoints)) imports.push(`checkpoint as ${CHECKPOINT}`);
	if (errorClasses.length > 0) imports.push(`registerErrorClass as ${REGISTER_ERROR_CLASS}`);
	if (hasSendables) imports.push(`registerClasses as ${REGISTER_CLASSES}`);
	if (imports.length === 0) return [];
	return [{ names: imports.join(", "), from: registerImport }, ...codecs.imports].map(({ names, from }) =>
		isScript
			? `const { ${names.replaceAll(" as ", ": ")} } = require(${JSON.stringify(from)})`
			: `import { ${names} } from ${JSON.stringify(from)}`,
	);
}

/**
 * The codecs of one module. Functions with the same types share one. Those that are not imported are function
 * declarations, so that registrations which run before the module's first statement can refer to them.
 */
class Codecs {
	readonly imports: { readonly names: string; readonly from: string }[] = [];
	/** The names of the codecs, by their source text. */
	readonly #names = new Map<string, string>();
	readonly #declarations: string[] = [];
	readonly #importOf: Emission["importOf"];

	constructor(importOf: Emission["importOf"]) {
		this.#importOf = importOf;
	}

	nameOf({ codec }: GeneratedTypes): string {
		const known = this.#names.get(codec);
		if (known !== undefined) return known;
		const name = `${CODEC}${this.#names.size}`;
		this.#names.set(codec, name);
		const from = this.#importOf?.(codec);
		if (from === undefined) this.#declarations.push(`\nfunction ${name}(kit) { return (${codec})(kit); }`);
		else this.imports.push({ names: `codec as ${name}`, from });
		return name;
	}

	text(): string {
		return this.#declarations.join("");
	}
}

/** Writes one registration, and returns the statements that must come before the module's first one. */
function emitFunction(emission: Emission, found: Emission["functions"][number], codecs: Codecs): string[] {
	const { text } = emission;
	const { registration } = found;
	const uses = findRunUses(emission.module, found, emission.functions);
	if (uses !== undefined) bindRun(emission.module, text, uses);
	if (registration.how === "itself") {
		if (registration.decorated !== undefined) emitDecoratorCall(emission, registration.decorated);
		return [];
	}
	if (hasCheckpoints(found)) addCheckpoints(emission.module, text, found);
	const info = infoOf(emission, found, codecs);
	switch (registration.how) {
		case "hoist":
		case "lift":
			return [`${REGISTER}(${registration.local}, { ${info} })`];
		case "name":
			text.appendLeft(registration.at, ` ${UNNAMED}`);
			// A default function keeps the name "default", although it got another name in the text so that it can be
			// referred to.
			return [
				`${REGISTER}(Object.defineProperty(${UNNAMED}, "name", { value: "default", configurable: true }), { ${info} })`,
			];
		case "wrap":
			text.appendRight(registration.start, `${REGISTER}(`);
			text.appendLeft(
				registration.end,
				`, { ${info}${registration.owner === undefined ? "" : `, owner: ${registration.owner}`} })`,
			);
			return [];
		case "after":
			text.appendLeft(registration.at, `;${REGISTER}(${registration.local}, { ${info} });`);
			return [];
		case "method":
			emitMethod(emission, registration, info);
			return [];
		case "member":
			text.appendLeft(registration.at, `;${REGISTER}(${ACTOR_ENTRY}(${registration.local}), { ${info} });`);
			return [];
		case "actor":
			emitActor(emission, registration, { info, inherited: inheritedCodecs(emission, found, codecs) });
			return [];
	}
}

function emitMethod({ module, text }: Emission, method: MethodRegistration, info: string): void {
	const { decorator, options, owner } = method;
	const name = JSON.stringify(method.method);
	const member = /^[\w$]+$/.test(method.method) ? `${owner}.${method.method}` : `${owner}[${name}]`;
	const given = options === undefined ? "" : `, options: ${inOneLine(module, options)}`;
	text.appendLeft(method.at, `;${REGISTER}(${member}, { ${info}, owner: ${owner}, name: ${name}${given} });`);
	erase(module, text, decorator);
}

function emitActor(
	{ module, text }: Emission,
	{ at, local, hidden, decorator, options }: ActorRegistration,
	{ info, inherited }: { readonly info: string; readonly inherited: string },
): void {
	const given = options === undefined ? "" : `, actor: ${inOneLine(module, options)}`;
	const typed = inherited === "" ? "" : `, inherited: { ${inherited} }`;
	text.appendLeft(at, `;${REGISTER_ACTOR}(${local}, { ${info}, hidden: ${JSON.stringify(hidden)}${given}${typed} });`);
	if (decorator !== undefined) erase(module, text, decorator);
}

function emitDecoratorCall(
	{ module, text }: Emission,
	{ at, local, decorator, callee, options }: DecoratedActor,
): void {
	text.appendLeft(at, `;${inOneLine(module, callee)}(${local}, ${inOneLine(module, options)});`);
	erase(module, text, decorator);
}

function erase({ code }: ParsedModule, text: MagicString, { start, end }: Span): void {
	text.update(start, end, code.slice(start, end).replace(/[^\r\n]+/g, " "));
}

/**
 * Returns the members that name the codecs of the methods that the class inherits. These methods have types, but are not
 * declared in this module.
 */
function inheritedCodecs({ types, functions }: Emission, actor: Emission["functions"][number], codecs: Codecs): string {
	const own = new Set(functions.map(({ id }) => id));
	const prefix = `${actor.id}#`;
	const inherited = [...(types ?? [])].filter(([id]) => id.startsWith(prefix) && !own.has(id));
	return inherited.map(([id, one]) => `${JSON.stringify(id.slice(prefix.length))}: ${codecs.nameOf(one)}`).join(", ");
}

/** A function that registers itself calls `checkpoint` itself, too. */
const hasCheckpoints = ({ registration, options }: FoundFunction): boolean =>
	registration.how !== "itself" && wantsCheckpoints(options);

function infoOf(emission: Emission, found: Emission["functions"][number], codecs: Codecs): string {
	const fullId = found.fullId === undefined ? "" : `, fullId: ${JSON.stringify(found.fullId)}`;
	return `id: ${JSON.stringify(found.id)}${fullId}, module: ${emission.moduleUrl()}, line: ${found.line}${hasCheckpoints(found) ? ", hasCheckpoints: true" : ""}${typeInfo(emission.types?.get(found.id), codecs)}`;
}

function typeInfo(types: GeneratedTypes | undefined, codecs: Codecs): string {
	if (types === undefined) return "";
	const list = (name: string, contracts: readonly string[]): string =>
		contracts.length === 0 ? "" : `, ${name}: ${JSON.stringify(contracts)}`;
	const { contract, serves, calls } = types;
	return `, contract: "${contract}"${list("serves", serves)}${list("calls", calls)}, codec: ${codecs.nameOf(types)}`;
}

/**
 * Finds where a new first statement of a module may be inserted: after a hashbang and directives, on the line of the
 * present first statement.
 */
function prologueEnd({ program }: ParsedModule): number {
	const first = program.body.find(
		(statement) => !(statement.type === "ExpressionStatement" && typeof statement.directive === "string"),
	);
	return first === undefined ? program.end : statementStart(first);
}

/** Returns the text of an expression without line breaks, if that cannot change its meaning. */
function inOneLine({ code, comments }: ParsedModule, expression: SyntaxNode): string {
	let text = "";
	let at = expression.start;
	for (const comment of comments) {
		if (comment.start < expression.start || comment.end > expression.end) continue;
		text += `${code.slice(at, comment.start)} `;
		at = comment.end;
	}
	text += code.slice(at, expression.end);
	return hasMeaningfulBreaks(expression)
		? code.slice(expression.start, expression.end)
		: text.replace(/\s*\r?\n\s*/g, " ");
}

/** Line breaks in templates are part of the text, and statements without semicolons end at them. */
function hasMeaningfulBreaks(node: SyntaxNode): boolean {
	if (node.type === "TemplateLiteral" || node.type === "BlockStatement" || node.type === "ClassBody") return true;
	let found = false;
	forEachChild(node, (child) => {
		found ||= hasMeaningfulBreaks(child);
	});
	return found;
}

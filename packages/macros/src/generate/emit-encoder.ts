/**
 * Writes code that encodes values of a type.
 *
 * In the generated code, `w` is the writer, and `p`, `bytes`, `view`, `room` are copies of its fields. `text` collects
 * short strings. At every point the buffer has space for ROOM bytes of fixed size. The code returns false for a value that
 * does not match the type exactly.
 *
 * Each lap through a cycle would write its contents again. So `mark` is the enclosing value of a recursive type at the last
 * depth that is a power of two, and a member that equals it ends the attempt (Brent's algorithm).
 */
import type { ObjectModel, TupleModel, TypeModel } from "../types/type-model.js";
import { CodeWriter, type Recursive, resolve, type Scope, type Scoped, target } from "./code-writer.js";
import { encodeLeaf, encodeText, IN, OUT, RESERVE } from "./encode-leaf.js";
import { type MemberOrders, numberMessage } from "./member-orders.js";
import { planUnion } from "./union-plan.js";
import {
	admitsString,
	admitsUndefined,
	fixedSize,
	hasText,
	MAX_COUNT,
	MAX_EMPTY,
	minSize,
	whyGeneric,
} from "./wire-facts.js";

export class EncoderEmitter {
	readonly #names = { count: 0 };
	/** The functions for recursive types. */
	readonly #functions = new Map<Recursive, string>();
	readonly functions: string[] = [];
	#usesFunctions = false;
	readonly #orders: MemberOrders;

	constructor(orders: MemberOrders) {
		this.#orders = orders;
	}

	/** Writes a function `name(w, v)`. With `ofArguments`, `v` is known to be an array. */
	emitMain(name: string, type: TypeModel, ofArguments = false): string {
		const code = new CodeWriter(this.#names);
		const top: Scoped = { type, scope: [] };
		const withText = hasText(top);
		this.#usesFunctions = false;
		const body = new CodeWriter(this.#names);
		if (ofArguments && type.kind === "tuple") this.#tuple(body, { type, scope: [] }, "v");
		else this.#encode(body, top, "v");
		const isShared = this.#usesFunctions;
		code.line(`function ${name}(w, v) {`, `const ROOM = ${fixedSize(top) + 16};`);
		if (isShared) code.line('const before = text, deep = depth, mark = w; text = ""; depth = 0; try {');
		else code.line('let text = "";');
		code.line(numberMessage(body.text()));
		code.line("const s = w.position; let p = s, bytes = w.bytes, view = w.view, room = bytes.length;", RESERVE);
		if (withText) code.line("p += 4;");
		code.line(body.text(), OUT, withText ? "return k.endText(w, s, text);" : "return true;");
		if (isShared) code.line("} finally { text = before; depth = deep; }");
		code.line("}");
		return code.text();
	}

	#encode(code: CodeWriter, scoped: Scoped, v: string): void {
		if (whyGeneric(scoped) !== undefined) {
			code.line(OUT, `k.anyValue(w, ${v}, ROOM);`, IN);
			return;
		}
		const recursive = target(scoped);
		if (recursive !== undefined) {
			// "v" is not a member, but the value of this function, which another recursive type describes, too.
			if (v !== "v") code.line(`if (${v} === mark) return false;`);
			code.line(OUT, `if (!${this.#functionOf(recursive)}(w, ${v}, s, m, mark)) return false;`, IN, RESERVE);
			return;
		}
		const { type, scope } = scoped;
		switch (type.kind) {
			case "array":
				this.#array(code, { type: type.item, scope }, v);
				return;
			case "tuple":
				code.line(`if (!Array.isArray(${v}) || k.prototypeOf(${v}) !== k.arrayPrototype) return false;`);
				refuseMatch(code, { type: type.items[0]?.type ?? type.rest ?? { kind: "undefined" }, scope }, v);
				this.#tuple(code, { type, scope }, v);
				return;
			case "map":
			case "set":
				this.#collection(code, scoped, v);
				return;
			case "object":
				this.#object(code, { type, scope }, v);
				return;
			case "union":
				this.#union(code, scoped, v);
				return;
			default:
				encodeLeaf(code, type, v);
		}
	}

	#array(code: CodeWriter, item: Scoped, v: string): void {
		code.line(
			`if (!Array.isArray(${v}) || k.prototypeOf(${v}) !== k.arrayPrototype) return false;`,
			`if (${v}.length > ${MAX_COUNT}) return false;`,
		);
		refuseMatch(code, item, v);
		this.#items(code, item, v, 0);
	}

	/** Writes a count, and the items of an array from `from` on. */
	#items(code: CodeWriter, item: Scoped, v: string, from: number): void {
		const [n, i, y] = [code.fresh("n"), code.fresh("i"), code.fresh("v")];
		code.line(
			`const ${n} = ${v}.length;`,
			`view.setUint32(p, ${from === 0 ? n : `${n} > ${from} ? ${n} - ${from} : 0`}, true); p += 4;`,
			`for (let ${i} = ${from}; ${i} < ${n}; ${i}++) {`,
			RESERVE,
			`const ${y} = ${v}[${i}];`,
		);
		if (admitsUndefined(item)) code.line(`if (${y} === undefined && !(${i} in ${v})) return false;`);
		this.#encode(code, item, y);
		code.line("}", RESERVE);
	}

	/** Assumes that `v` is an array. */
	#tuple(code: CodeWriter, { type, scope }: { type: TupleModel; scope: Scope }, v: string): void {
		const { items, rest } = type;
		const required = items.filter(({ optional }) => !optional).length;
		const max = rest !== undefined && minSize({ type: rest, scope }) === 0 ? MAX_EMPTY : MAX_COUNT;
		if (rest !== undefined) code.line(`if (${v}.length < ${required} || ${v}.length > ${max}) return false;`);
		else if (required === items.length) code.line(`if (${v}.length !== ${required}) return false;`);
		else code.line(`if (${v}.length < ${required} || ${v}.length > ${items.length}) return false;`);
		items.forEach((item, at) => {
			const y = code.fresh("v");
			code.line(`const ${y} = ${v}[${at}];`);
			const inner = { type: item.type, scope };
			const hole = `if (${y} === undefined && !(${at} in ${v})) return false;`;
			if (!item.optional) {
				if (admitsUndefined(inner)) code.line(hole);
				this.#encode(code, inner, y);
				return;
			}
			code.line(
				`if (${v}.length <= ${at}) bytes[p++] = 0;`,
				`else if (${y} === undefined) { ${hole} bytes[p++] = 2; }`,
			);
			code.line("else { bytes[p++] = 1;");
			this.#encode(code, inner, y);
			code.line("}");
		});
		if (rest !== undefined) this.#items(code, { type: rest, scope }, v, items.length);
	}

	#collection(code: CodeWriter, { type, scope }: Scoped, v: string): void {
		const [n, c, y] = [code.fresh("n"), code.fresh("n"), code.fresh("v")];
		const name = type.kind === "map" ? "Map" : "Set";
		code.line(
			`if (!(${v} instanceof ${name}) || k.prototypeOf(${v}) !== ${name}.prototype) return false;`,
			`const ${n} = ${v}.size; let ${c} = 0;`,
			`view.setUint32(p, ${n}, true); p += 4;`,
		);
		if (type.kind === "map") {
			const key = code.fresh("v");
			code.line(`for (const [${key}, ${y}] of ${v}) {`, `if (++${c} > ${n}) return false;`, RESERVE);
			this.#encode(code, { type: type.key, scope }, key);
			this.#encode(code, { type: type.value, scope }, y);
		} else if (type.kind === "set") {
			code.line(`for (const ${y} of ${v}) {`, `if (++${c} > ${n}) return false;`, RESERVE);
			this.#encode(code, { type: type.item, scope }, y);
		}
		code.line("}", `if (${c} !== ${n}) return false;`, RESERVE);
	}

	#object(code: CodeWriter, { type, scope }: { type: ObjectModel; scope: Scope }, v: string): void {
		code.line(
			`if (typeof ${v} !== "object" || ${v} === null || k.prototypeOf(${v}) !== k.objectPrototype) return false;`,
		);
		if (type.index !== undefined) {
			this.#record(code, { type: type.index, scope }, v);
			return;
		}
		const required = type.members.filter(({ optional }) => !optional).length;
		const isFixed = required === type.members.length;
		const [own, c] = [code.fresh("n"), code.fresh("n")];
		const order = this.#orders.of(type)?.variable;
		if (order === undefined) code.line(`let ${own} = 0; for (const _ in ${v}) ${own}++;`);
		else {
			const [keys, i] = [code.fresh("v"), code.fresh("i")];
			const count = type.members.length;
			code.line(
				`let ${own} = 0, ${i} = 0; const ${keys} = ${order}.keys;`,
				`for (const key in ${v}) { ${own}++; while (${i} < ${count} && ${keys}[${i}] !== key) ${i}++; ${i}++; }`,
				`if (${i} > ${count} && !k.learnOrder(${order}, ${v})) return false;`,
				`if (${order}.message === m) bytes[p++] = 255; else { ${order}.message = m; p = k.writeOrder(${order}, bytes, p); }`,
			);
		}
		code.line(isFixed ? `if (${own} !== ${required}) return false;` : `let ${c} = ${required};`);
		for (const member of type.members) {
			const y = code.fresh("v");
			const name = JSON.stringify(member.name);
			const inner = { type: member.type, scope };
			code.line(`const ${y} = ${v}[${name}];`);
			if (!member.optional) {
				if (admitsUndefined(inner)) code.line(`if (${y} === undefined && !(${name} in ${v})) return false;`);
				this.#encode(code, inner, y);
				continue;
			}
			code.line(`if (${y} === undefined) { if (${name} in ${v}) { bytes[p++] = 2; ${c}++; } else bytes[p++] = 0; }`);
			code.line(`else { bytes[p++] = 1; ${c}++;`);
			this.#encode(code, inner, y);
			code.line("}");
		}
		if (!isFixed) code.line(`if (${own} !== ${c}) return false;`);
	}

	#record(code: CodeWriter, value: Scoped, v: string): void {
		const [keys, i, key, y] = [code.fresh("n"), code.fresh("i"), code.fresh("v"), code.fresh("v")];
		code.line(
			`const ${keys} = Object.keys(${v});`,
			`view.setUint32(p, ${keys}.length, true); p += 4;`,
			`for (let ${i} = 0; ${i} < ${keys}.length; ${i}++) {`,
			RESERVE,
			`const ${key} = ${keys}[${i}], ${y} = ${v}[${key}];`,
			// Decoders that 0.3.0 generated for the same contract refuse these keys, so the generic codec sends them.
			`if (${key} === "__proto__" || ${key} === "constructor") return false;`,
		);
		encodeText(code, key);
		this.#encode(code, value, y);
		code.line("}", RESERVE);
	}

	#union(code: CodeWriter, scoped: Scoped, v: string): void {
		const plan = planUnion(resolve(scoped));
		if (typeof plan === "string") throw new Error(plan);
		plan.forEach(({ type, tag, test }, at) => {
			code.line(`${at === 0 ? "" : "else "}if (${test(v)}) { bytes[p++] = ${tag};`);
			const isTested = type.kind === "literal" ? type.value !== 0 : type.kind === "undefined" || type.kind === "null";
			if (!isTested) this.#encode(code, { type, scope: scoped.scope }, v);
			code.line("}");
		});
		code.line("else return false;");
	}

	#functionOf({ of, scope }: { of: Recursive; scope: Scope }): string {
		this.#usesFunctions = true;
		const known = this.#functions.get(of);
		if (known !== undefined) return known;
		const code = new CodeWriter(this.#names);
		const name = code.fresh("e");
		this.#functions.set(of, name);
		const inner: Scoped = { type: of.of, scope: [of, ...scope] };
		code.line(
			`function ${name}(w, v, s, m, mark) {`,
			`const ROOM = ${fixedSize(inner) + 16};`,
			"let p = w.position, bytes = w.bytes, view = w.view, room = bytes.length;",
			"if (++depth > 256) return false;",
			"if ((depth & (depth - 1)) === 0) mark = v;",
			RESERVE,
		);
		this.#encode(code, inner, "v");
		code.line(OUT, "depth--; return true;", "}");
		this.functions.push(code.text());
		return name;
	}
}

/** Only the generic codec sends the `index` and `groups` of a regular expression's match, whose first item is a string. */
function refuseMatch(code: CodeWriter, first: Scoped, v: string): void {
	if (admitsString(first)) code.line(`if (${v}.index !== undefined) return false;`);
}

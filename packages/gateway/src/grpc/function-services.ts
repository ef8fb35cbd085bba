/**
 * Describes functions as gRPC methods, with one service per package: `my-app/embed` becomes `my_app.Functions/embed`.
 * The parameters are the fields of the request, and the response has the field `result`.
 */
import type { ExposedFunction } from "../exposed-functions.js";
import { asRequest, type MessageType, messageType } from "./message-type.js";

export interface FunctionService {
	/** Such as `my_app.Functions`. */
	readonly name: string;
	/** Such as `my_app.FunctionsV2`. It has the same methods, and no client older than 0.3.0 calls it. */
	readonly strictName: string;
	/** Such as `my_app.proto`. */
	readonly file: string;
	readonly methods: readonly FunctionMethod[];
}

export interface FunctionMethod {
	readonly name: string;
	readonly fn: ExposedFunction;
	readonly request: MessageType;
	readonly response: MessageType;
}

export function functionServices(functions: readonly ExposedFunction[]): FunctionService[] {
	const services = new Map<string, FunctionMethod[]>();
	for (const fn of functions) {
		const slash = fn.id.lastIndexOf("/");
		const name = `${identifierOf(fn.id.slice(0, Math.max(0, slash)))}.Functions`;
		const methods = services.get(name) ?? [];
		services.set(name, methods);
		const plain = identifierOf(fn.id.slice(slash + 1));
		const isTaken = (word: string): boolean =>
			methods.some((method) => method.name.toLowerCase() === word.toLowerCase());
		let method = plain;
		for (let number = 2; isTaken(method); number += 1) method = `${plain}_${number}`;
		methods.push(describe(method, fn));
	}
	return [...services].map(([name, methods]) => ({
		name,
		strictName: `${name}V2`,
		file: `${name.split(".")[0]}.proto`,
		methods,
	}));
}

function describe(name: string, fn: ExposedFunction): FunctionMethod {
	const { items, rest } = fn.parameters;
	// The compiler gives a destructured parameter such as `{ width }` a synthetic name.
	const nameOf = (at: number): string => (/^[A-Za-z]/.test(fn.names[at] ?? "") ? fn.names[at]! : `argument${at + 1}`);
	const parameters = items.map((item, at) => ({ ...item, name: nameOf(at) }));
	if (rest !== undefined)
		parameters.push({ name: nameOf(items.length), type: { kind: "array", item: rest }, optional: false });
	const type = fn.result.kind === "stream" ? fn.result.item : fn.result;
	const results = type.kind === "undefined" ? [] : [{ name: "result", type, optional: false }];
	const message = `${name[0]!.toUpperCase()}${name.slice(1)}`;
	return {
		name,
		fn,
		request: asRequest(messageType(`${message}Request`, parameters, true)),
		response: messageType(`${message}Response`, results, true),
	};
}

const identifierOf = (text: string): string =>
	text
		.replace(/[^A-Za-z0-9_]+/g, "_")
		.replace(/^_+/, "")
		.replace(/^(?![A-Za-z])/, "f");

export const isStream = ({ result }: ExposedFunction): boolean => result.kind === "stream";

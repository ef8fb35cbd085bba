/**
 * Refuses a result that its Protobuf field would falsify. A cast can give a value another type than the declared one, as
 * with the rows of a database. Conversions that keep the meaning are allowed, such as "42" to 42, or 1 to true.
 */
import { type MessageField, VALUE } from "./message-type.js";

export function checkResult({ name, type, isList, view }: MessageField, value: unknown): void {
	if (view !== undefined && ArrayBuffer.isView(value)) return;
	const mismatch = (found: unknown, expected: string): TypeError =>
		new TypeError(
			`the result's field ${name} has a value of type ${found === null ? "null" : typeof found} that cannot be sent as ${expected}; correct the function's return type`,
		);
	if (isList && (typeof value !== "object" || !(Symbol.iterator in value!))) throw mismatch(value, "a list");
	for (const item of isList ? (value as Iterable<unknown>) : [value])
		if (!fits(type, item)) throw mismatch(item, typeof type === "string" ? type : "an object");
}

function fits(type: MessageField["type"], value: unknown): boolean {
	if (type === VALUE) return true;
	// Only an item of a list gets here without a value. It would be written as 0 or "null".
	if (value === null || value === undefined) return false;
	if (typeof type !== "string" || type === "bytes") return typeof value === "object";
	if (type === "string") return typeof value !== "object" || !String(value).includes("[object ");
	if (type === "bool")
		return typeof value === "string" ? /^(?:|1|t|true|y|yes)$/i.test(value) : typeof value !== "object";
	if (typeof value === "number" || type.endsWith("64")) return true;
	const [number, digits] = [Number(value), String(value)];
	if (!Number.isFinite(number)) return String(number) === digits;
	return !/^-?\d+$/.test(digits) || BigInt(digits) === BigInt(number);
}

/**
 * Converts the Parquet types that hyparquet would round, garble, or share between rows. It removes their annotations
 * from the schema, so that the library returns them as they are stored.
 */
import type { SchemaElement, SchemaTree } from "hyparquet";
import { parseJson } from "../json/parse-json.js";
import type { ReadParquetOptions } from "../options.js";

type Convert = (stored: unknown) => unknown;
type Fields = Record<string, unknown>;

/** Changes the schema, so call it once for each column. Returns undefined if the library's values are right. */
export function takeOverConversion(node: SchemaTree, options: ReadParquetOptions): Convert | undefined {
	const convert = (node.children.length === 0 ? ofLeaf(node, options) : ofGroup(node, options)) as Convert | undefined;
	if (convert === undefined) return undefined;
	if (node.element.repetition_type === "REPEATED") return (list) => (list as unknown[]).map(convert);
	return (value) => (value === null || value === undefined ? null : convert(value));
}

function ofGroup({ element, children, path }: SchemaTree, options: ReadParquetOptions) {
	const type = annotationOf(element);
	// The library rounds the decimals in a variant, and returns some objects as other values.
	if (type === "VARIANT")
		throw new Error(
			`the column "${path[0]}" has the unsupported type VARIANT; store it as JSON, or leave it out with the option \`columns\``,
		);
	// The library identifies a field by its path with dots.
	const paths = children.flatMap(leafPaths);
	if (new Set(paths).size < paths.length)
		throw new Error(`the column "${path[0]}" has two fields with one path; leave it out with the option \`columns\``);
	if (children.some((child) => child.element.name === "__proto__"))
		throw new Error(`the column "${path[0]}" has a field "__proto__"; leave it out with the option \`columns\``);
	const { element: repeated, children: parts } = children[0]!;
	const isCollection = children.length === 1 && repeated.repetition_type === "REPEATED";
	const [first, second] = parts.map((part) => part.element.name);
	const isMap = isCollection && second !== undefined && type?.startsWith("MAP") === true;
	const isKeyedByName = isMap && isName(parts[0]!.element);
	removeAnnotation(element);
	const converters = children.map((child) => [child.element.name, takeOverConversion(child, options)] as const);
	const ofStruct = (struct: Fields): Fields => {
		for (const [name, convert] of converters) if (convert !== undefined) struct[name] = convert(struct[name]);
		return struct;
	};
	const itemsOf = (struct: Fields): Fields[] => ofStruct(struct)[repeated.name] as Fields[];
	if (isKeyedByName)
		return (map: Fields) => Object.fromEntries(itemsOf(map).map((entry) => [entry[first!], entry[second!]]));
	if (isMap) return itemsOf;
	// A map without values is a list of its keys.
	if (!isCollection || (type !== "LIST" && type !== "MAP"))
		return converters.some(([, convert]) => convert) ? ofStruct : undefined;
	// In the lists of older writers, the repeated field is the item itself.
	const isWrapped = parts.length === 1 && repeated.name !== "array" && repeated.name !== `${element.name}_tuple`;
	return isWrapped ? (list: Fields) => itemsOf(list).map((item) => item[first!]) : itemsOf;
}

const leafPaths = ({ path, children }: SchemaTree): string[] =>
	children.length === 0 ? [path.join(".")] : children.flatMap(leafPaths);

/** Whether the values are strings or integers. */
const isName = (element: SchemaElement): boolean =>
	/^(?:STRING|UTF8|ENUM|UUID|U?INT(?!96|ERVAL))/.test(annotationOf(element) ?? element.type ?? "");

function ofLeaf({ element, path }: SchemaTree, options: ReadParquetOptions) {
	const { logical_type: logical } = element;
	const type = annotationOf(element) ?? element.type!;
	if (type === "DECIMAL") {
		const scale = logical?.type === "DECIMAL" ? logical.scale : (element.scale ?? 0);
		removeAnnotation(element);
		if (options.decimals === "string") return (stored: Unscaled) => decimalText(stored, scale);
		return (stored: Unscaled) => {
			const text = decimalText(stored, scale);
			if (options.decimals === "number" || fitsNumber(text)) return Number(text);
			const remedy = 'set the option `decimals` to "string", or to "number" to round it';
			throw new Error(`${text} in the column "${path[0]}" has too many digits for a number; ${remedy}`);
		};
	}
	if (type === "JSON" || type === "ENUM") {
		removeAnnotation(element);
		element.converted_type = "UTF8";
		return type === "JSON" ? (text: string) => parseJson(text.trim(), options.bigIntegers) : undefined;
	}
	if (type === "INTERVAL") {
		removeAnnotation(element);
		return intervalOf;
	}
	if (/^TIME(?:_|$)/.test(type)) {
		const unit = logical?.type === "TIME" ? logical.unit : type.slice("TIME_".length);
		return (stored: Unscaled) => timeOf(decimalText(stored, { MILLIS: 3, MICROS: 6 }[unit] ?? 9));
	}
	if (type === "DATE") element.converted_type = type;
	// Rows with equal values get the same object from a dictionary page, and a user's function may change it.
	if (/^(?:DATE|TIMESTAMP|INT96)/.test(type)) return (date: Date) => new Date(date.getTime());
	if (type.startsWith("GEO")) return (shape: object) => structuredClone(shape);
	return type.endsWith("BYTE_ARRAY") ? (bytes: Uint8Array) => bytes.slice() : undefined;
}

const annotationOf = (element: SchemaElement): string | undefined =>
	element.logical_type?.type ?? element.converted_type;

function removeAnnotation(element: SchemaElement): void {
	delete element.logical_type;
	delete element.converted_type;
}

/** Bytes are a big-endian two's complement. */
type Unscaled = number | bigint | Uint8Array;

function decimalText(stored: Unscaled, scale: number): string {
	const value =
		typeof stored === "object"
			? BigInt.asIntN(8 * stored.length, BigInt(`0x0${Buffer.from(stored).toString("hex")}`))
			: stored;
	if (scale === 0) return String(value);
	const digits = String(value < 0 ? -value : value).padStart(scale + 1, "0");
	return `${value < 0 ? "-" : ""}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

const significantDigits = (text: string): string => text.replace(/e.*|\D/g, "").replace(/^0+|0+$/g, "");

/** Whether the nearest number is printed with the same digits, as it always is for up to 15. */
const fitsNumber = (text: string): boolean =>
	text.length <= 15 || significantDigits(String(Number(text))) === significantDigits(text);

function timeOf(secondsText: string): string {
	const seconds = Number.parseInt(secondsText, 10);
	const parts = [seconds / 3600, (seconds / 60) % 60, seconds % 60];
	const fraction = secondsText.slice(secondsText.indexOf(".")).replace(/\.?0+$/, "");
	return parts.map((part) => String(Math.floor(part)).padStart(2, "0")).join(":") + fraction;
}

function intervalOf(stored: Uint8Array): object {
	const bytes = Buffer.from(stored);
	return { months: bytes.readUInt32LE(0), days: bytes.readUInt32LE(4), milliseconds: bytes.readUInt32LE(8) };
}

/** Reads the fields of a URL-encoded or multipart form. */
import { SkeinError, warnOnce } from "@skein/kernel";

type Field = readonly [name: string, value: string | Uint8Array];

export const isUrlEncoded = (type: string): boolean => /^application\/x-www-form-urlencoded/i.test(type);

/** `curl -d` labels every body as a form. A real one has a `=` in each field, and escapes braces and quotes. */
export const looksLikeJson = (body: string): boolean =>
	/^\s*(?:[{"]|\[[^="]*(?:"|$)|(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)\s*$)/.test(body);

export const charsetOf = (type = ""): string => /charset\s*=\s*"?([^\s";]+)/i.exec(type)?.[1]?.toLowerCase() ?? "utf-8";

/** @throws SKEIN_GATEWAY_BODY */
export async function readForm(body: Buffer, type: string): Promise<Record<string, unknown>> {
	const fields = isUrlEncoded(type) ? readUrlEncoded(body, charsetOf(type)) : await readMultipart(body, type);
	if (fields.flat().some((part) => typeof part === "string" && part.includes("\uFFFD")))
		warnOnce(
			"gateway: a form has characters that could not be decoded, so the run gets U+FFFD in their place; send UTF-8, or a URL-encoded form with its charset in the content-type",
			"SKEIN_GATEWAY_ENCODING",
		);
	const byName = new Map<string, unknown[]>();
	for (const [name, value] of fields) {
		if (!byName.has(name)) byName.set(name, []);
		byName.get(name)!.push(value);
	}
	return Object.fromEntries([...byName].map(([name, values]) => [name, valueOfField(name, values)]));
}

/** The last value counts, because forms put a hidden default before a checkbox. Only a name that ends in `[]` asks for all. */
function valueOfField(name: string, values: readonly unknown[]): unknown {
	if (values.length === 1) return values[0];
	if (name.endsWith("[]")) return values;
	warnOnce(
		"gateway: a form repeats a field, and the run gets only its last value; to get all, end its name in []",
		"SKEIN_GATEWAY_BODY",
	);
	return values.at(-1);
}

/** `URLSearchParams` knows only UTF-8. */
function readUrlEncoded(body: Buffer, charset: string): Field[] {
	if (body.length > 0 && !body.includes("="))
		warnOnce(
			"gateway: a signal was sent as a form without values, so the run gets its body as the name of a field; send a string with content-type: text/plain",
			"SKEIN_GATEWAY_BODY",
		);
	const decoder = decoderOf(charset);
	const decode = (escaped: string): string => {
		const bytes = escaped
			.replaceAll("+", " ")
			.replace(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
		return decoder.decode(Buffer.from(bytes, "latin1"));
	};
	const pairs = body.toString("latin1").matchAll(/(?=[^&])([^&=]*)=?([^&]*)/g);
	return Array.from(pairs, ([, name, value]) => [decode(name!), decode(value!)]);
}

/** As in browsers, UTF-16 and unknown charsets mean UTF-8. */
function decoderOf(charset: string): InstanceType<typeof TextDecoder> {
	try {
		return new TextDecoder(charset.startsWith("utf-16") ? "utf-8" : charset);
	} catch {
		return new TextDecoder();
	}
}

async function readMultipart(body: Buffer, type: string): Promise<Field[]> {
	const form = await new Response(body, { headers: { "content-type": type } }).formData().catch((cause: unknown) => {
		const message = "the body is not valid form data, although its content-type says so";
		throw new SkeinError("SKEIN_GATEWAY_BODY", message, { cause });
	});
	return Promise.all(
		[...form].map(
			async ([name, value]): Promise<Field> => [
				name,
				typeof value === "string" ? value : new Uint8Array(await value.arrayBuffer()),
			],
		),
	);
}

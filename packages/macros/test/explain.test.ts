import { explainCodec, parseTypeText, type TupleModel, type TypeModel } from "@skein/macros/project";
import { describe, expect, it } from "vitest";

const type = (text: string): TypeModel => parseTypeText(text)!;
const explained = (takes: string, gives: string): string[] =>
	explainCodec({ parameters: type(takes) as TupleModel, result: type(gives) });

describe("what was generated is explained", () => {
	it.each<[string, string, string, string[]]>([
		[
			"numbers",
			"[number, boolean]",
			"number",
			["arguments: 9 bytes; result: 8 bytes", "every part has a specialized encoding"],
		],
		[
			"texts and lists",
			"[string, Array<number>]",
			"undefined",
			["arguments: 9 bytes or more; result: 0 bytes", "every part has a specialized encoding"],
		],
		[
			"members that fall back",
			"[{ a: unknown; b: number }]",
			"Array<RegExp>",
			[
				"arguments: 13 bytes or more; result: 4 bytes or more",
				"argument 1, .a: generic encoding (recorded as unknown)",
				"result, []: generic encoding (RegExp)",
			],
		],
		[
			"a stream as the result",
			"[number]",
			"AsyncGenerator<number>",
			[
				"stream, result: values of 8 bytes",
				"arguments: generic encoding, except for streams",
				"the receiver validates everything against its type, and stream values one by one",
			],
		],
		[
			"streams among the arguments",
			"[string, AsyncGenerator<{ b: RegExp }>?, ...Array<ReadableStream<Uint8Array>>]",
			"number",
			[
				"stream, argument 2: values of 5 bytes or more; value, .b: generic encoding (RegExp)",
				"stream, further arguments: values in the generic encoding (Uint8Array)",
				"arguments and result: generic encoding, except for streams",
				"the receiver validates everything against its type, and stream values one by one",
			],
		],
	])("%s", (_, takes, gives, expected) => {
		expect(explained(takes, gives)).toEqual(expected);
	});
});

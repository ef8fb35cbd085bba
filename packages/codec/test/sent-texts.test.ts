// Tests the strings with the address of a call. They are encoded once, and the receiver remembers them.
import { ByteWriter, decodeArguments, encodeArguments, encodeTexts } from "@skein/codec";
import * as fc from "fast-check";
import { expect, it } from "vitest";

function send(args: readonly unknown[]): unknown[] {
	const writer = new ByteWriter(16);
	encodeArguments(writer, args);
	return decodeArguments(writer.bytes, 0, writer.position);
}

it("arrive as an array of them, like strings that were not prepared, whatever came before", () => {
	// Short strings with few different letters often have the same position among the remembered ones.
	const text = fc.oneof(
		fc.string({ unit: fc.constantFrom("a", "b", "é", "字"), maxLength: 3 }),
		fc.string({ maxLength: 50 }),
	);
	fc.assert(
		fc.property(fc.array(fc.tuple(text, text, text), { maxLength: 20 }), (all) => {
			for (const texts of all) {
				expect(send([encodeTexts(texts), 1])).toEqual([[...texts], 1]);
				expect(send([texts])).toEqual([[...texts]]);
			}
		}),
	);
});

it("belong to whoever got them", () => {
	const texts = ["call", "a", "b"] as const;
	const [first] = send([texts]) as [string[]];
	first.push("c");
	first[0] = "changed";
	expect(send([texts])).toEqual([["call", "a", "b"]]);
});

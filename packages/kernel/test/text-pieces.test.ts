import { expect, it } from "vitest";
import { TextPieces } from "../src/decode-text.js";

it("a damaged byte in UTF-8 harms no other character", () => {
	const bytes = Buffer.concat([Buffer.from("grüße "), Buffer.of(0xff), Buffer.from(" café.")]);
	expect(new TextPieces().decode(bytes)).toBe("grüße \ufffd café.");
});

it("text in Windows-1252 is recognised", () => {
	expect(new TextPieces().decode(Buffer.from("grüße café.", "latin1"))).toBe("grüße café.");
});

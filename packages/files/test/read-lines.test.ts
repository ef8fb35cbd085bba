import { createHash } from "node:crypto";
import { brotliCompressSync, deflateSync, gzipSync, zstdCompressSync } from "node:zlib";
import * as fc from "fast-check";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { fileError } from "../src/file-error.js";
import { findCompression, readLineBatches, readText, type TextFile, type TextOptions } from "../src/read/read-lines.js";
import { detectEncoding } from "../src/read/text-encoding.js";
import { wholeLines } from "../src/read/whole-lines.js";

const fileOf = (bytes: Uint8Array, chunkBytes = 50_001): TextFile => ({
	name: "file:x",
	size: bytes.length,
	async *chunks(start, end) {
		for (let at = start; at < Math.min(end, bytes.length); at += chunkBytes)
			yield bytes.subarray(at, Math.min(end, at + chunkBytes));
	},
});

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
	const found: T[] = [];
	for await (const item of items) found.push(item);
	return found;
}

const linesOf = async (bytes: Uint8Array, options?: TextOptions): Promise<string[]> =>
	(await all(readLineBatches(fileOf(bytes), options))).flat();

async function textOfRanges(bytes: Uint8Array, cuts: readonly number[], encoding?: string): Promise<string[]> {
	const starts = [0, ...cuts].sort((a, b) => a - b);
	const ranges = starts.map((start, i) => all(readText(fileOf(bytes), { start, end: starts[i + 1], encoding })));
	return (await Promise.all(ranges)).flat();
}

const withEndings = (text: string): string[] => text.match(/[^\r\n]*(?:\r\n|\r|\n)|[^\r\n]+/g) ?? [];

const join = (...parts: Uint8Array[]) => Buffer.concat(parts);
const binary = (text: string) => Buffer.from(text, "latin1");
const utf8 = (text: string) => Buffer.from(text);
const utf16 = (text: string) => Buffer.from(text, "utf16le");
const utf16be = (text: string) => utf16(text).swap16();
const windows = (text: string) => binary(text.replaceAll("€", "\x80").replaceAll("…", "\x85"));

/** Longer than the head of a file, even when it is compressed. */
const FILLER = `${createHash("shake256", { outputLength: 150_000 }).digest("hex")}\n`;

describe("lines", () => {
	it.each([
		["UTF-8", utf8("größe;1\nköln;€\n")],
		["UTF-8 with a byte-order mark", utf8("\uFEFFgröße;1\nköln;€\n")],
		["UTF-16", utf16("größe;1\nköln;€\n")],
		["UTF-16 with a byte-order mark", utf16("\uFEFFgröße;1\nköln;€\n")],
		["UTF-16 of the other order", utf16be("\uFEFFgröße;1\nköln;€\n")],
		["Windows' ends of lines", utf8("größe;1\r\nköln;€\r\n")],
		["Windows-1252", windows("größe;1\r\nköln;€\r\n")],
		["no end at the last line", utf8("größe;1\r\nköln;€")],
		["old ends of lines", utf8("größe;1\rköln;€\r")],
	])("of a file with %s", async (_, bytes) => {
		expect(await linesOf(bytes)).toEqual(["größe;1", "köln;€"]);
		expect(await linesOf(gzipSync(bytes))).toEqual(["größe;1", "köln;€"]);
	});

	it.each([
		"1,Москва\n2,Новосибирск",
		"1上海不是一个小城市\n北京是中国的首都",
		...["नमस्ते दुनिया", "一二三　一言"].map((line) => Array(4).fill(line).join("\n")),
	])("of UTF-16 such as %j", async (text) => {
		for (const encode of [utf16, utf16be]) expect(await linesOf(encode(text))).toEqual(text.split("\n"));
	});

	it("of ASCII with many NULs", async () => {
		const lines = ["a,b", "1,\0", "2,\0", "3,\0", "4,\0"];
		expect(await linesOf(utf8(`${lines.join("\n")}\n`))).toEqual(lines);
	});

	it("of Windows-1252 that are valid UTF-8 by accident, or come late", async () => {
		const lines = ["Köln", "Gruß…", "CAFÉ®", "café\xa0»"];
		expect(await linesOf(windows(lines.join("\n")))).toEqual(lines);
		expect((await linesOf(windows(`${FILLER}Köln €\ncafé`))).slice(1)).toEqual(["Köln €", "café"]);
	});

	it("of an encoding that is named", async () => {
		expect(await linesOf(binary("\x93\x8c\n\x8b\x9e"), { encoding: "shift_jis" })).toEqual(["東", "京"]);
		await expect(linesOf(utf8("a"), { encoding: "ansi" })).rejects.toThrow('unknown encoding "ansi"');
	});

	it("may be empty, and a file without text has none", async () => {
		expect(await linesOf(utf8("\n\r\n\na\n\n"))).toEqual(["", "", "", "a", ""]);
		for (const bytes of [utf8(""), utf8("\uFEFF"), gzipSync("")]) expect(await linesOf(bytes)).toEqual([]);
	});

	it("that are too long are refused before they fill the memory", async () => {
		const endless: TextFile = {
			...fileOf(utf8("")),
			size: 2 ** 50,
			async *chunks() {
				for (;;) yield Buffer.alloc(2 ** 20, "a");
			},
		};
		await expect(readText(endless).next()).rejects.toThrow("a line has more than 67108864");
		expect(await linesOf(utf8("€€€\r\nabc"), { maxLineLength: 3 })).toEqual(["€€€", "abc"]);
		await expect(linesOf(utf8("a\nabcd\n"), { maxLineLength: 3 })).rejects.toThrow("a line has more than 3");
	});
});

describe("a damaged byte", () => {
	it.each([
		["UTF-8", utf8, ""],
		["UTF-8 with a byte-order mark", utf8, "\uFEFF"],
		["UTF-16", utf16, ""],
		["UTF-16 with a byte-order mark", utf16be, "\uFEFF"],
		["Windows-1252", windows, ""],
	])("harms only its line in %s", async (_, encode, mark) => {
		const others = ["München is a city in the south", "a ticket costs 5 €"];
		for (let at = 0; at < 6; at += 1) {
			for (const byte of [0, 0x80, 0xc3, 0xff]) {
				const bytes = encode([`${mark}Zürich`, ...others].join("\n")).fill(byte, at, at + 1);
				expect((await linesOf(bytes)).slice(1), `${byte} at ${at}`).toEqual(others);
			}
		}
	});

	it.each(["1;Müller;Köln", "1\x01ann\x0142"])("that is zero does not turn %j into UTF-16", async (line) => {
		for (const places of [[0], [1], [30, 60]]) {
			const bytes = windows(`${line}\n`.repeat(20));
			for (const at of places) bytes[at] = 0;
			expect((await linesOf(bytes)).slice(-10)).toEqual(Array(10).fill(line));
		}
	});

	it("does not decide for the characters that come much later", async () => {
		for (const damage of [binary("Z\xc3"), Buffer.alloc(4097)])
			expect((await linesOf(join(damage, utf8(`${FILLER}München\n東京`)))).slice(1)).toEqual(["München", "東京"]);
	});

	it("is shown as the replacement character in UTF-8", async () => {
		expect(await linesOf(join(utf8("Köln\n"), binary("Z\xc3\n")))).toEqual(["Köln", "Z\uFFFD"]);
	});

	it("that shifts UTF-16 causes a warning", async () => {
		const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
		onTestFinished(() => warn.mockRestore());
		await linesOf(join(utf16("\uFEFFa\n"), binary("b"), utf16("c\n")));
		expect(warn.mock.calls).toEqual([[expect.stringContaining("odd number of bytes"), "SkeinWarning"]]);
	});
});

describe("adjoining ranges", () => {
	// In UTF-16, the last four characters have the bytes of line endings.
	const texts = fc.string({
		unit: fc.constantFrom(..."a\n\n\r\rü😀\uFEFF上不\u0a00\u0100"),
		maxLength: 30,
		size: "max",
	});
	const encoders = fc.constantFrom(utf8, utf16, utf16be);
	const cuts = fc.array(fc.nat(70));

	it("yield each line once, in every encoding and with every line ending (T1)", () =>
		fc.assert(
			fc.asyncProperty(texts, encoders, cuts, fc.boolean(), async (text, encode, cuts, isCompressed) => {
				const bytes = encode(`\uFEFF${text}`);
				const pieces = await textOfRanges(isCompressed ? gzipSync(bytes) : bytes, cuts);
				expect(pieces.flatMap(withEndings)).toEqual(withEndings(text));
			}),
			{ numRuns: 300 },
		));

	it("have the lines that begin in them, wherever chunks end (T1)", () =>
		fc.assert(
			fc.asyncProperty(texts, encoders, fc.nat(30), fc.nat(30), fc.nat(6), async (text, encode, from, units, more) => {
				const bytes = encode(text);
				const encoding = detectEncoding(encode("\uFEFF"), "");
				const [start, end] = [from * encoding.unitBytes, (from + units + 1) * encoding.unitBytes];
				const chunks = fileOf(bytes, 1 + more).chunks(Math.max(0, start - encoding.unitBytes), bytes.length, true);
				const pieces = await all(wholeLines(chunks, { name: "", encoding, start, end, maxLineLength: 99 }));
				const expected = withEndings(text).filter((_, i, lines) => {
					const offset = encode(lines.slice(0, i).join("")).length;
					return offset >= start && offset < end;
				});
				expect(pieces.map(encoding.decode).flatMap(withEndings)).toEqual(expected);
			}),
			{ numRuns: 500 },
		));

	it("decode damaged text as one read does (T2)", () => {
		const unit = fc.constantFrom(..."aA\n\r\xc3\xbc\xdf\x85\xe4", "\xc3\xbc");
		const damaged = fc.string({ unit, maxLength: 60, size: "max" }).map(binary);
		const encodings = fc.constantFrom(undefined, undefined, "utf-8", "shift_jis", "gb18030", "euc-kr");
		return fc.assert(
			fc.asyncProperty(damaged, cuts, encodings, async (bytes, cuts, encoding) => {
				const whole = await textOfRanges(bytes, [], encoding);
				expect((await textOfRanges(bytes, cuts, encoding)).join("")).toBe(whole.join(""));
			}),
			{ numRuns: 300 },
		);
	});

	it("follow a long line far beyond their end", async () => {
		const lines = [FILLER, FILLER, "a"];
		expect(await textOfRanges(utf8(lines.join("")), [1, 70_000, FILLER.length, FILLER.length + 1])).toEqual(lines);
	});

	it.each([{ start: -1 }, { start: 0.5 }, { end: Number.NaN }])("cannot have %o", (range) =>
		expect(linesOf(utf8("a"), range)).rejects.toThrow("must be whole numbers"),
	);
});

describe("a compressed file", () => {
	it("is read through all its gzip members, up to its padding", async () => {
		const members = join(gzipSync(FILLER), gzipSync("a\nb"), gzipSync(""), gzipSync("c\n"));
		expect(await findCompression(fileOf(members))).toBe("gzip");
		for (const padding of [1, 200_000]) {
			const padded = join(members, Buffer.alloc(padding));
			expect(await linesOf(padded)).toEqual([FILLER.trim(), "a", "bc"]);
			await expect(linesOf(join(padded, gzipSync("d")))).rejects.toThrow("damaged gzip data");
		}
	});

	it("is an error if it is truncated or damaged", async () => {
		const [first, second] = [gzipSync(FILLER), gzipSync("a\n")];
		const cut = [2, 100_000, first.length + 1, -8, -1].map((end) => join(first, second).subarray(0, end));
		for (const bytes of [...cut, join(first, utf8("more\n")), join(first).fill(7, 99_000, 99_004)])
			await expect(linesOf(bytes)).rejects.toThrow("file:x has truncated or damaged gzip data");
	});

	it("passes on the error of its source", async () => {
		const [file, error] = [fileOf(gzipSync(FILLER)), fileError("ESTALE", "it changed")];
		async function* chunks(start: number, end: number) {
			if (start > 0) throw error;
			yield* file.chunks(start, end, true);
		}
		await expect(all(readText({ ...file, chunks }))).rejects.toBe(error);
	});

	it("causes a warning if it has no signature", async () => {
		using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
		const text = Array.from({ length: 900 }, (_, i) => i ** 3).join("\x01\t\r\n");
		for (const bytes of [utf8(text), gzipSync(text).fill(0x1e, 0, 1)]) await linesOf(bytes);
		expect(warn.mock.calls).toEqual([[expect.stringContaining("seems to be compressed"), "SkeinWarning"]]);
	});

	it("is read through all its zstd frames", async () => {
		const run = "a".repeat(400_000);
		const frames = join(binary("P*M\x18\x02\0\0\0ab"), ...[FILLER, run, "", "\nb"].map((x) => zstdCompressSync(x)));
		expect(await linesOf(frames)).toEqual([FILLER.trim(), run, "b"]);
		for (const end of [15, 100_000, -1])
			await expect(linesOf(frames.subarray(0, end))).rejects.toThrow("truncated or damaged zstd data");
		await expect(linesOf(binary("(\xb5/\xfd\0\xa8\x09\0\0a"))).rejects.toThrow("window above 128 MiB");
	});

	it.each([
		["bzip2", binary("BZh91AY&SY")],
		["xz", binary("\xfd7zXZ\0\0")],
		["zip archive", binary("PK\x03\x04\x14\0")],
		["zlib", deflateSync("a\n")],
		["tar archive", gzipSync(join(Buffer.alloc(257), binary("ustar\0")))],
		["compressed twice", gzipSync(gzipSync("a\n"))],
		["UTF-32", binary("\xff\xfe\0\0a\0\0\0")],
	])("is refused with the cause: %s", (cause, bytes) => expect(linesOf(bytes)).rejects.toThrow(cause));

	it("is not recognised by its name or first letters alone", async () => {
		const read = (bytes: Uint8Array) => all(readText({ ...fileOf(bytes), name: "file:x.br" }));
		await expect(read(brotliCompressSync("a\n"))).rejects.toThrow("Brotli");
		for (const text of ["BZh9", "PK,name", "PAR1", "x^2"]) expect(await read(utf8(text))).toEqual([text]);
	});
});

it.each([
	[utf8("second\r\n".repeat(20)), 1],
	[utf8("a second\n".repeat(20)), 1],
	[utf16("上海の上です\r\nਪੰਜਾਬੀ, ഊ മലയാളം\r\n"), 0],
])("warns once of 8-bit lines in UTF-16 (%#)", async (rest, warnings) => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await linesOf(join(utf16("\uFEFFfirst\r\n"), rest));
	expect(warn).toHaveBeenCalledTimes(warnings);
});

import { setImmediate } from "node:timers/promises";
import {
	ByteWriter,
	classTable,
	completeValue,
	decodeValue,
	encodeArguments,
	encodeError,
	encodeValue,
	encodeWithFiles,
	registerValueKind,
	takeLate,
	ValueNotReady,
} from "@skein/codec";
import { CLASS_KIND } from "@skein/kernel";
import { expect, it } from "vitest";

/** Arrives as what `read` returns, as a shared value arrives as the contents that the thread has cached. */
class Handle {
	static readonly all: Handle[] = [];
	readonly read: () => unknown;

	constructor(read: () => unknown) {
		this.read = read;
	}
}

registerValueKind<Handle>({
	tag: "test.handle",
	is: (value) => value instanceof Handle,
	write: (handle, out) => out.add(Handle.all.push(handle) - 1),
	read: (input) => Handle.all[input.next() as number]!.read(),
});

const slow = new Handle(() => Promise.resolve("slow"));

async function sent(value: unknown): Promise<unknown> {
	const writer = new ByteWriter();
	encodeValue(writer, value, "value");
	const decoded = decodeValue(writer.bytes, 0, writer.position);
	const late = takeLate();
	return late === undefined ? decoded : completeValue(decoded, late);
}

it.each([new Map([1, 2, 3].map((key) => [key, Number.NaN])), new Set([1, 2, 3])])(
	"a loop over the cached %o is not restarted by a message that waits for another value",
	async (cached) => {
		const keys = cached.keys();
		keys.next();
		await sent([new Handle(() => cached), slow]);
		expect([...keys]).toEqual([2, 3]);
	},
);

it("a frozen array with NaN arrives in a message that waits for another value", async () => {
	const frozen = Object.freeze([1, Number.NaN]);
	expect(await sent([new Handle(() => frozen), slow])).toEqual([frozen, "slow"]);
});

it("a kind that decodes its contents does not take the values that the message waits for", async () => {
	class Box {
		readonly contents: unknown;

		constructor(contents: unknown) {
			this.contents = contents;
		}
	}
	const custom = { write: ({ contents }: Box) => contents, read: (contents: unknown) => new Box(contents) };
	const entry = { tag: `${CLASS_KIND}test/Box`, of: Box, custom };
	classTable.byTag.set(entry.tag, entry);
	classTable.byPrototype.set(Box.prototype, entry);
	const decoding = new Handle(() => {
		const contents = decodeValue(Uint8Array.of(7), 0, 1);
		const late = takeLate();
		return late === undefined ? contents : completeValue(contents, late);
	});
	expect(await sent([slow, new Box(decoding)])).toEqual(["slow", new Box(7)]);
});

it("a Blob that cannot be read causes no unhandled rejection if nobody waits for it", async () => {
	const blob = Object.assign(new Blob(["a"]), { arrayBuffer: () => Promise.reject(new Error("the file has changed")) });
	const unhandled: unknown[] = [];
	const note = (reason: unknown): number => unhandled.push(reason);
	process.on("unhandledRejection", note);
	try {
		encodeError(new ByteWriter(), Object.assign(new Error("upload failed"), { blob }));
		await setImmediate();
	} finally {
		process.off("unhandledRejection", note);
	}
	expect(unhandled).toEqual([]);
});

it.each([
	["a result", (writer: ByteWriter, files: unknown) => encodeValue(writer, files, "result")],
	["arguments", (writer: ByteWriter, files: unknown) => encodeArguments(writer, [1, files])],
])("all Blobs of %s are read before it is encoded again", async (_, encode) => {
	const files = ["a", "b", "c"].map((name) => ({ file: new File([name], name) }));
	let failure: unknown;
	try {
		encode(new ByteWriter(), files);
	} catch (error) {
		failure = error;
	}
	await ValueNotReady.in(failure)!.ready;
	expect(() => encode(new ByteWriter(), files)).not.toThrow();
});

it("a getter that creates a new Blob each time is refused, and not read again and again", async () => {
	const value = {
		get file() {
			return new Blob(["a"]);
		},
	};
	let tries = 0;
	const encoded = encodeWithFiles(() => ++tries < 5 && encodeValue(new ByteWriter(), value, "value"));
	await expect(encoded).rejects.toThrow("a getter creates a new Blob each time");
});

it("an instance waits for a Blob that it holds, but not for one that each call of write creates", () => {
	class Upload {
		readonly blob = new Blob(["a"]);
	}
	const failureWith = (write: (upload: Upload) => unknown): unknown => {
		const custom = { write, read: (data: unknown) => data };
		classTable.byPrototype.set(Upload.prototype, { tag: `${CLASS_KIND}test/Upload`, of: Upload, custom });
		try {
			return encodeValue(new ByteWriter(), new Upload(), "value");
		} catch (error) {
			return error;
		}
	};
	expect(ValueNotReady.in(failureWith(({ blob }) => ({ blob })))).toBeDefined();
	const failure = failureWith(({ blob }) => ({ blob: blob.slice() }));
	expect(ValueNotReady.in(failure)).toBeUndefined();
	expect(String(failure)).toContain("the write function of class Upload creates a new Blob");
});

import { registerValueKind, transfer } from "@skein/codec";
import { expect, it } from "vitest";
import { copyArguments } from "../../src/kept/call-arguments.js";

/** Like a channel on another node, it takes time to read. */
class Connection {}
registerValueKind<Connection>({
	tag: "test.connection",
	is: (value) => value instanceof Connection,
	write: () => undefined,
	read: async () => new Connection(),
});

const OTHERS = [
	["cannot be sent yet", new Blob(["a"])],
	["takes time to read", new Connection()],
] as const;

it.each(OTHERS)("a waiting call copies its data if another argument %s", (_, other) => {
	const row = { n: 1, bytes: Uint8Array.of(1), match: /b/.exec("ab"), other };
	const [copy] = copyArguments([row]) as [typeof row];
	row.n = 2;
	row.bytes.fill(2);
	expect([copy.n, copy.bytes[0], copy.match!.index]).toEqual([1, 1, 1]);
	expect(copy.other).toBe(other);
});

it.each(OTHERS)("a waiting call takes a transferred buffer if another argument %s", (_, other) => {
	const bytes = Uint8Array.of(1);
	const [moved] = copyArguments([transfer(bytes), other]) as [Uint8Array];
	expect([bytes.length, moved.length]).toEqual([0, 1]);
});

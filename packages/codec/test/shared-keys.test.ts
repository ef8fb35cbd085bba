import { ByteWriter, encodeArguments } from "@skein/codec";
import { expect, it, vi } from "vitest";

it("one warning says that a lookup will miss if a key also occurs elsewhere", () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const send = (...args: unknown[]): void => encodeArguments(new ByteWriter(), args);
	const [ann, bob] = [{ name: "Ann" }, { name: "Bob" }];
	const ring: { next?: unknown } = {};
	ring.next = ring;
	send(new Map([[ann, bob]]), bob);
	send(new Set([ann, bob, null]), null);
	send(new Set([ann]), ann, ring);
	expect(warn).not.toHaveBeenCalled();
	send(new Map([[ann, 1]]), { users: [ann] });
	send(new Set([ann]), ann);
	expect(warn.mock.calls.map(([message]) => message)).toEqual([
		expect.stringContaining("an object is a key of a Map and also occurs elsewhere"),
	]);
});

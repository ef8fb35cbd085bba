import { ByteWriter, encodeValue } from "@skein/codec";
import { expect, it, vi } from "vitest";

it("one warning names a field of an array that is left out", () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const send = (value: unknown): void => encodeValue(new ByteWriter(), value, "result");
	send([[], [1, 2], new Array(3), /b/.exec("abc")]);
	expect(warn).not.toHaveBeenCalled();
	const rows = Object.assign([{ name: "Ann" }], { columns: ["name"] });
	send({ rows });
	send(rows);
	expect(warn.mock.calls.map(([message]) => message)).toEqual([
		expect.stringContaining('"columns" of an array is not sent'),
	]);
});

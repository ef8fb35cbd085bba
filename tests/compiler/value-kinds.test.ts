// Tests value kinds in generated codecs, contracts and validators. The compiler recognises them by a mark of their
// types.
import { completeValue, registerValueKind, takeLate } from "@skein/codec";
import { compareTypes, parseTypeText, type TupleModel, typeText } from "@skein/macros/project";
import { expect, it } from "vitest";
import { codecOf } from "./codec-of.ts";

class Room {
	readonly name: string;
	constructor(name: string) {
		this.name = name;
	}
}
registerValueKind<Room>({
	tag: "test.room",
	is: (value) => value instanceof Room,
	write: (room, out) => out.add(room.name),
	read: (input) => new Room(input.next() as string),
});

class Later {}
registerValueKind<Later>({
	tag: "test.later",
	is: (value) => value instanceof Later,
	write() {},
	read: async () => [7],
});

const typeOf = (text: string) => parseTypeText(text)!;
const takes = (text: string): TupleModel => typeOf(text) as TupleModel;

it("values of a kind are sent inside typed encodings, and are distinguished from others", () => {
	const codec = codecOf(
		takes('[{ count: number; room: ValueKind<"test.room"> | string }, ...Array<ValueKind<"test.room">>]'),
	);
	const room = new Room("lobby");
	expect(codec.decoded([{ count: 1, room }, room])).toEqual([{ count: 1, room }, room]);
	expect(codec.decoded([{ count: 1, room: "lobby" }])).toEqual([{ count: 1, room: "lobby" }]);
	expect(() => codec.decoded([{ count: 1, room }, "lobby"])).toThrow(
		'argument 2: expected ValueKind<"test.room">, got string',
	);
});

it("a value that arrives for a stand-in is checked against the type once it is there", async () => {
	const read = async (text: string): Promise<unknown> => {
		const args = codecOf(takes(text)).decoded([new Later()]);
		return completeValue(args, takeLate()!);
	};
	expect(await read("[Array<number>]")).toEqual([[7]]);
	await expect(read("[Array<string>]")).rejects.toThrow("argument 1, [0]: expected string, got number 7");
});

it("a contract names the kind", () => {
	const room = typeOf('ValueKind<"test.room">');
	expect(typeText(room)).toBe('ValueKind<"test.room">');
	expect(compareTypes(room, typeOf('ValueKind<"test.later">'))).toMatchObject({ given: 'ValueKind<"test.room">' });
	expect(compareTypes(room, room)).toBeUndefined();
});

it("the parts of a value of a kind are complete when its read function gets them", async () => {
	class Wrapper {}
	registerValueKind<Wrapper>({
		tag: "test.wrapper",
		is: (value) => value instanceof Wrapper,
		write: (_, out) => out.add({ inner: new Later() }),
		read: (input) => JSON.stringify(input.next()),
	});
	const args = codecOf(takes("[unknown]")).decoded([new Wrapper()]);
	expect(await completeValue(args, takeLate()!)).toEqual(['{"inner":[7]}']);
});

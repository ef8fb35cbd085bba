import {
	ByteWriter,
	classTable,
	completeValue,
	decodeForDisplay,
	decodeValue,
	encodeError,
	encodeValue,
	registerErrorClass,
	registerValueKind,
	takeLate,
} from "@skein/codec";
import { classModules, sendable } from "@skein/registry";
import { describe, expect, it, vi } from "vitest";

function encoded(value: unknown): Uint8Array {
	const writer = new ByteWriter();
	encodeValue(writer, value, "result");
	return writer.bytes.slice(0, writer.position);
}
const decoded = <T>(bytes: Uint8Array): T => decodeValue(bytes, 0, bytes.length) as T;
const sent = <T>(value: T): T => decoded(encoded(value));

class Money {
	static #made = 0;
	cents: number;
	owner: unknown;
	constructor(cents: number) {
		Money.#made += 1;
		this.cents = cents;
	}
	static get made(): number {
		return Money.#made;
	}
	double(): number {
		return this.cents * 2;
	}
}
sendable(Money);

class Secret {
	readonly #content: unknown;
	constructor(content: unknown) {
		this.#content = content;
	}
	open(): unknown {
		return this.#content;
	}
}
sendable(Secret, { write: (secret) => secret.open(), read: (content) => new Secret(content) });

describe("an instance of a sendable class", () => {
	it("arrives with its fields and methods, and no constructor runs", () => {
		const prices = new Map([["tea", new Money(3)]]);
		const { made } = Money;
		expect(sent(prices).get("tea")!.double()).toBe(6);
		expect(Money.made).toBe(made);
	});
	it("may be on a cycle, and next to one", () => {
		const money = new Money(1);
		money.owner = { money, secret: new Secret({ pin: [new Money(2)] }) };
		const back = sent(money);
		const owner = back.owner as { money: Money; secret: Secret };
		expect(owner.money).toBe(back);
		expect(back).toBeInstanceOf(Money);
		expect(owner.secret.open()).toStrictEqual({ pin: [new Money(2)] });
	});
	it("arrives in the fields of a thrown error", () => {
		const writer = new ByteWriter();
		encodeError(writer, Object.assign(new Error("x"), { due: new Money(4) }));
		expect(decoded<{ due: Money }>(writer.bytes.slice(0, writer.position)).due.double()).toBe(8);
	});
	it("becomes a note in a thrown value if it cannot be written or read, and the other fields arrive", () => {
		class Unknown {}
		class Broken {}
		sendable(Unknown);
		sendable(Broken, { write: () => JSON.parse(""), read: () => new Broken() });
		classTable.byTag.delete("class:Unknown");
		for (const due of [new Unknown(), new Broken()]) {
			for (const thrown of [Object.assign(new Error("x"), { code: 1, due }), { code: 1, due }]) {
				const writer = new ByteWriter();
				encodeError(writer, thrown);
				const back = decoded<object>(writer.bytes.slice(0, writer.position));
				expect({ ...back }).toEqual({ code: 1, due: `[instance of ${due.constructor.name}]` });
			}
		}
	});
	it("can be thrown, alone or in a list", () => {
		for (const thrown of [Object.assign(new Money(1), { owner: new Money(2) }), [new Money(3)]]) {
			const writer = new ByteWriter();
			encodeError(writer, thrown);
			expect(decoded(writer.bytes.slice(0, writer.position))).toStrictEqual(thrown);
		}
	});
	it("gets values that take time to read", async () => {
		class Later {}
		registerValueKind({ tag: "test.later", is: (value) => value instanceof Later, write() {}, read: async () => 7 });
		const values = [Object.assign(new Money(1), { owner: new Later() }), new Secret([new Later()])] as const;
		const [money, secret] = await completeValue(sent(values), takeLate()!);
		expect([money.owner, secret.open()]).toEqual([7, [7]]);
	});
	it("is refused if only its base class is registered", () => {
		class Euro extends Money {}
		expect(() => sent(new Euro(1))).toThrow("add sendable(Euro) at the top level of a module");
		sendable(Euro);
		expect(sent(new Euro(1))).toBeInstanceOf(Euro);
	});
	it("names its class to a receiver that lacks it, and is forwarded unchanged by one that only inspects it", () => {
		class Gone {
			size = 1;
		}
		class GoneText {}
		sendable(Gone);
		sendable(GoneText, { write: () => "text", read: () => new GoneText() });
		const bytes = encoded([new Gone(), new GoneText()]);
		for (const tag of ["class:Gone", "class:GoneText"]) classTable.byTag.delete(tag);
		expect(() => decoded(bytes)).toThrow("class Gone: the receiver has not registered it; call sendable(Gone)");
		const shown = decodeForDisplay(() => decoded(bytes));
		expect(JSON.stringify(shown)).toBe('[{"size":1},"text"]');
		expect(encoded(shown)).toEqual(bytes);
	});
	it("reports what its read function threw", () => {
		class Strict {}
		sendable(Strict, { write: () => "x", read: (text) => JSON.parse(text) });
		expect(() => sent(new Strict())).toThrow("class Strict: its read function threw SyntaxError");
	});
	it("that was stored by 0.4.0 is read", () => {
		const stored = "a2ec8b636c6173733a4d6f6e6579a1dc1e018563656e747303ec8c636c6173733a536563726574a2817801";
		const [money, secret] = decoded<[Money, Secret]>(Buffer.from(stored, "hex"));
		expect([money.double(), secret.open()]).toEqual([6, "x"]);
	});
});

describe("instances that were stored next to a cycle before their class had write and read", () => {
	class Box {
		content: unknown;
		constructor(content: unknown) {
			this.content = content;
		}
	}
	function reopened<T>(value: T): T {
		sendable(Box, {});
		const bytes = encoded(value);
		// Like a class with private members, it keeps a copy that nothing can complete later.
		const read = ({ content }: Pick<Box, "content">) => new Box(Array.isArray(content) ? [...content] : content);
		sendable(Box, { write: ({ content }) => ({ content }), read });
		return decoded(bytes);
	}
	it("are read from the inside out, and keep their identity", () => {
		const ring: unknown[] = [];
		ring.push(ring);
		const inner = new Box(1);
		const back = reopened({ outer: new Box([inner, ring]), byBox: new Map([[inner, ring]]) });
		expect(back.outer).toStrictEqual(new Box([new Box(1), ring]));
		const [box, backRing] = back.outer.content as [Box, unknown[]];
		expect(back.byBox.get(box)).toBe(backRing);
		expect(reopened(new Box(ring))).toStrictEqual(new Box([ring]));
	});
	it("are refused if the cycle passes through them", () => {
		const box = new Box(undefined);
		box.content = new Set([box]);
		expect(() => reopened(box)).toThrow("class Box: it was sent with its fields, and a cycle passes through them");
	});
});

describe("an error with a private member", () => {
	const declare = () =>
		class HttpError extends TypeError {
			readonly #status = 404;
			get status(): number {
				return this.#status;
			}
		};
	it("needs write and read, unlike other errors", () => {
		const HttpError = declare();
		expect(() => sendable(HttpError)).toThrow("instances have the private member #status");
		sendable(class Plain extends TypeError {});
		sendable(class Aborted extends DOMException {});
		sendable(HttpError, { write: () => 0, read: () => new HttpError() });
		expect(sent(new HttpError()).status).toBe(404);
	});
	it("arrives whole and without a warning as the cause of a thrown error, if it has write and read", () => {
		using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
		const HttpError = declare();
		sendable(HttpError, { id: "test/Cause", write: () => 0, read: () => new HttpError() });
		registerErrorClass("test/Cause", HttpError);
		const writer = new ByteWriter();
		encodeError(writer, new Error("failed", { cause: new HttpError() }));
		expect(decoded<Error>(writer.bytes.slice(0, writer.position)).cause).toHaveProperty("status", 404);
		expect(warn).not.toHaveBeenCalled();
	});
	it("arrives with the values of its getters, whether its class is registered or asked for", () => {
		using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
		const [Registered, Asked] = [declare(), declare()];
		registerErrorClass("test/Registered", Registered);
		const [registered, asked] = [sent(new Registered()), sent(new Asked())];
		expect([registered instanceof Registered, asked instanceof Asked]).toEqual([true, true]);
		expect([registered.status, asked.status, sent(asked).status, Object.keys(asked)]).toEqual([404, 404, 404, []]);
		expect(warn).not.toHaveBeenCalled();
	});
	it("warns once of a method that needs the member", () => {
		using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
		class LockError extends Error {
			readonly #owner = "Ann";
			isOwner(name: string): boolean {
				return this.#owner === name;
			}
		}
		registerErrorClass("test/LockError", LockError);
		sent([new LockError(), new LockError(), new RangeError("x"), new DOMException("x")]);
		const message = expect.stringContaining(
			'class LockError arrived without its private members, so "isOwner" will throw',
		);
		expect(warn.mock.calls.map(([text]) => text)).toEqual([message]);
	});
});

describe("sendable", () => {
	class Locked {
		readonly #pin = 1;
		get pin(): number {
			return this.#pin;
		}
	}
	it.each([
		["the private member #pin", Locked],
		["the private member #pin", class Child extends Locked {}],
		["the internal state of Map", class Cache extends Map {}],
	])("refuses to lose %s", (state, of) => {
		expect(() => sendable<object, never>(of)).toThrow(`instances have ${state}, which cannot be copied`);
	});
	it("tells two classes of one name apart only by an id", () => {
		const [first, second] = [0, 1].map(() => class Point {}) as [new () => object, new () => object];
		sendable(first);
		expect(() => sendable(second)).toThrow('another class has the id "Point"');
		sendable(second, { id: "maps/Point" });
		expect(sent([new first(), new second()]).map((one) => one.constructor)).toEqual([first, second]);
	});
	it("takes the new class when a file is evaluated again", async () => {
		const load = () => {
			class Page {}
			sendable(Page);
			return Page;
		};
		const Old = load();
		await Promise.resolve();
		const New = load();
		expect(sent(new Old())).toBeInstanceOf(New);
	});
	it("keeps write and read when it is called again without options", () => {
		sendable(Secret);
		expect(sent(new Secret(1)).open()).toBe(1);
	});
	it("names the module that threads must import", () => {
		expect([...classModules].map((url) => url.replace(/\?.*/, ""))).toEqual([import.meta.url]);
	});
});

it("state under a symbol key, as in fs.Dirent, is named in one warning, and the refusal asks for write and read", () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const TYPE = Symbol("type");
	class Entry {
		readonly [TYPE] = 1;
	}
	expect(() => sent(new Entry())).toThrow("sendable(Entry, { write:");
	sendable(Entry);
	sent([new Entry(), new Entry(), new Money(1)]);
	expect(warn.mock.calls.map(([message]) => message)).toEqual([
		expect.stringContaining("class Entry arrive without their field Symbol(type)"),
	]);
});

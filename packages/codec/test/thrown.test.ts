import { types } from "node:util";
import {
	ByteWriter,
	decodeError,
	decodeValue,
	defaultCodecLimits,
	encodeError,
	encodeValue,
	registerDeclaredErrorClass,
	registerErrorClass,
} from "@skein/codec";
import { isSkeinError, SkeinError } from "@skein/kernel";
import * as fc from "fast-check";
import { describe, expect, it, vi } from "vitest";

const writer = new ByteWriter();

function thrown(error: unknown): unknown {
	writer.reset();
	encodeError(writer, error);
	return decodeError(writer.bytes, 0, writer.position);
}
const thrownError = (error: unknown) => thrown(error) as Error & Record<string, unknown>;

let constructed = 0;

/** These classes are declared inside a function, so that only the tests register them. */
function declareClasses() {
	class PaymentError extends Error {
		readonly amount: number;
		constructor(message: string, amount: number) {
			super(message);
			this.amount = amount;
			constructed++;
		}
		describe(): string {
			return `${this.message} of ${this.amount}`;
		}
	}
	class CardError extends PaymentError {}
	class LocalError extends TypeError {}
	class NamedError extends Error {
		override name = "Custom";
	}
	return { PaymentError, CardError, LocalError, NamedError };
}

function declareDeep() {
	class StemError extends RangeError {
		kind(): string {
			return "stem";
		}
	}
	class LeafError extends StemError {}
	class NoError extends Error {}
	return { StemError, LeafError, NoError };
}
const { PaymentError, CardError, LocalError, NamedError } = declareClasses();
type PaymentError = InstanceType<typeof PaymentError>;
registerErrorClass("shop/PaymentError", PaymentError);

describe("an error that is thrown", () => {
	it.each([Error, EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError])(
		"%o keeps its class",
		(known) => {
			const error = thrownError(new known("text"));
			expect(Object.getPrototypeOf(error)).toBe(known.prototype);
			expect([error.name, error.message]).toEqual([known.name, "text"]);
			expect(types.isNativeError(error)).toBe(true);
			expect(Object.keys(error)).toEqual([]);
		},
	);
	it("keeps its stack as a non-enumerable string", () => {
		const original = new Error("x");
		const error = thrownError(original);
		expect(error.stack).toBe(original.stack);
		expect(Object.getOwnPropertyDescriptor(error, "stack")?.enumerable).toBe(false);
	});
	it("has a stack that begins with its message where none was sent", () => {
		const original = new RangeError("x");
		Object.defineProperty(original, "stack", { value: undefined });
		expect(thrownError(original).stack).toBe("RangeError: x");
	});
	it("keeps own fields as they are, enumerable", () => {
		const original = Object.assign(new Error("x"), {
			code: "ENOENT",
			errno: -2,
			at: new Date(5),
			toString: 1,
			errors: [1],
		});
		const error = thrownError(original);
		expect({ ...error }).toEqual({ code: "ENOENT", errno: -2, at: new Date(5), toString: 1, errors: [1] });
	});
	it("keeps its chain of causes, also one that is not an error", () => {
		const error = thrownError(new Error("outer", { cause: new TypeError("inner", { cause: { why: 1 } }) }));
		expect(error.cause).toBeInstanceOf(TypeError);
		expect((error.cause as Error).cause).toEqual({ why: 1 });
		expect(Object.keys(error)).toEqual([]);
		expect("cause" in thrownError(new Error("x", { cause: undefined }))).toBe(true);
		expect("cause" in thrownError(new Error("x"))).toBe(false);
	});
	it("keeps the errors of an AggregateError", () => {
		const error = thrown(new AggregateError([new RangeError("a"), "b"], "all")) as AggregateError;
		expect(error).toBeInstanceOf(AggregateError);
		expect(error.errors[0]).toBeInstanceOf(RangeError);
		expect(error.errors[1]).toBe("b");
		expect(Object.keys(error)).toEqual([]);
	});
	it("is an instance of its class where that is registered, and its constructor does not run", () => {
		const original = new PaymentError("refused", 5);
		constructed = 0;
		const error = thrown(original) as PaymentError;
		expect(error).toBeInstanceOf(PaymentError);
		expect(error.describe()).toBe("refused of 5");
		expect(error.name).toBe("Error");
		expect(constructed).toBe(0);
	});
	it("of a class that extends a registered one is of that one, and keeps its name", () => {
		const error = thrownError(new CardError("x", 1));
		expect(Object.getPrototypeOf(error)).toBe(PaymentError.prototype);
		expect(error.name).toBe("CardError");
		expect(Object.getPrototypeOf(thrownError(new LocalError("x")))).toBe(TypeError.prototype);
	});
	it("of a class that the receiver does not know is a plain Error that keeps its name", () => {
		class GoneError extends Error {}
		registerErrorClass("shop/GoneError", GoneError);
		writer.reset();
		encodeError(writer, new GoneError("x"));
		const table = (globalThis as unknown as Record<symbol, Map<string, unknown>>)[Symbol.for("skein.error-classes")]!;
		table.delete("shop/GoneError");
		const error = decodeError(writer.bytes, 0, writer.position) as Error;
		expect(Object.getPrototypeOf(error)).toBe(Error.prototype);
		class Unregistered extends Error {}
		expect(thrownError(new Unregistered("x")).name).toBe("Unregistered");
	});
	it("keeps its class when a node that does not know the class forwards it", () => {
		class Declined extends RangeError {}
		expect(thrown(thrown(new Declined("x")))).toBeInstanceOf(Declined);
	});
	it("gets a class that nobody has registered when the program asks for it, and the next ones have it at once", () => {
		const [deep, other] = [declareDeep(), declareDeep()];
		const error = thrownError(new deep.LeafError("x"));
		expect([error instanceof RangeError, error instanceof PaymentError, error instanceof deep.NoError]).toEqual([
			true,
			false,
			false,
		]);
		expect(error).toBeInstanceOf(deep.StemError);
		expect((error as unknown as { kind(): string }).kind()).toBe("stem");
		expect(error).toBeInstanceOf(deep.LeafError);
		expect(Object.getPrototypeOf(thrownError(new deep.LeafError("y")))).toBe(deep.LeafError.prototype);
		expect(error).not.toBeInstanceOf(other.LeafError);
		class LeafError extends SkeinError {}
		expect(thrownError(new (class LeafError extends Error {})("z"))).not.toBeInstanceOf(LeafError);
	});
	it("keeps the constants of its prototypes, as http-errors has them, although nobody asks for its class", () => {
		class ClientError extends Error {}
		class Missing extends ClientError {}
		Object.assign(ClientError.prototype, { status: 400, expose: true, hint: "ask", topic: "shop" });
		Object.assign(Missing.prototype, { status: 404, hint: undefined });
		const error = thrownError(Object.assign(new Missing("x"), { topic: "order" }));
		expect([error.status, error.expose, error.hint, error.topic]).toEqual([404, true, undefined, "order"]);
		expect(Object.keys(error)).toEqual(["topic"]);
		expect(thrownError(error).status).toBe(404);
	});
	it("gets an anonymous class, as Joi has it, and not a class that is declared with its name", () => {
		const Anonymous = (() => class extends Error {})();
		Anonymous.prototype.name = "Invalid";
		class Invalid extends Error {}
		const error = thrownError(new Anonymous("x"));
		expect([error instanceof Invalid, error instanceof Anonymous, error.name]).toEqual([false, true, "Invalid"]);
	});
	it("keeps a name of its own, as enumerable as it was", () => {
		const error = thrownError(new NamedError("x"));
		expect([error.name, Object.keys(error)]).toEqual(["Custom", ["name"]]);
		const hidden = thrownError(Object.defineProperty(new Error("x"), "name", { value: "Hidden" }));
		expect([hidden.name, Object.keys(hidden)]).toEqual(["Hidden", []]);
	});
	it("of another realm is of the same class here", async () => {
		const { runInNewContext } = await import("node:vm");
		const error = thrownError(runInNewContext("Object.assign(new TypeError('far'), { code: 1 })"));
		expect([error.name, error.message, error.code]).toEqual(["TypeError", "far", 1]);
		expect(error).toBeInstanceOf(TypeError);
		const FarError = runInNewContext("(class FarError extends RangeError {})");
		registerErrorClass("test/FarError", FarError);
		expect(thrownError(new FarError("far"))).toBeInstanceOf(FarError);
	});
	it("may be a DOMException", () => {
		const error = thrown(new DOMException("stop", "AbortError")) as DOMException;
		expect(error).toBeInstanceOf(DOMException);
		expect([error.name, error.message, error.code]).toEqual(["AbortError", "stop", 20]);
	});
});

describe("a SkeinError that is thrown", () => {
	const original = new SkeinError("SKEIN_TASK_LOST", "gone", { details: { task: 7 }, cause: new Error("why") });
	it("is recognised on the other side, with code, details and cause", () => {
		const error = thrown(original);
		expect(isSkeinError(error, "SKEIN_TASK_LOST")).toBe(true);
		expect(error).toBeInstanceOf(SkeinError);
		expect(error).toMatchObject({ retryable: true, details: { task: 7 }, name: "SkeinError" });
		expect((error as Error).cause).toBeInstanceOf(Error);
	});
	it("of a registered subclass keeps class and brand", () => {
		class JoinError extends SkeinError {}
		registerErrorClass("test/JoinError", JoinError);
		const error = thrown(new JoinError("SKEIN_TASK_CANCELLED", "aborted"));
		expect(error).toBeInstanceOf(JoinError);
		expect(isSkeinError(error, "SKEIN_TASK_CANCELLED")).toBe(true);
	});
	it("with a code that this version does not know is a plain Error", () => {
		for (const code of ["SKEIN_FROM_THE_FUTURE", "toString", 5, undefined]) {
			const error = thrownError(Object.assign(new SkeinError("SKEIN_TASK_LOST", "x"), { code }));
			expect(isSkeinError(error)).toBe(false);
			expect(Object.getPrototypeOf(error)).toBe(Error.prototype);
			expect([error.name, error.code]).toEqual(["SkeinError", code]);
		}
	});
	it("cannot promise what its code does not", () => {
		const forged = Object.assign(new SkeinError("SKEIN_TASK_CANCELLED", "x"), { retryable: true, details: null });
		expect(thrown(forged)).toMatchObject({ retryable: false, details: {} });
	});
	it("of a duplicate copy of the kernel is one here", () => {
		const copy = Object.assign(new Error("x"), { code: "SKEIN_TASK_LOST", details: {}, retryable: true });
		Object.defineProperty(copy, Symbol.for("skein.error"), { value: true });
		expect(thrown(copy)).toBeInstanceOf(SkeinError);
	});
});

describe("a thrown value with what cannot be sent", () => {
	it("has notes in its place", () => {
		const error = thrownError(
			Object.assign(new Error("x"), {
				onDone: function onDone() {},
				nested: { map: new Map([["k", Symbol("s")]]), when: Promise.resolve(), ok: 1 },
				socket: new (class Socket {})(),
			}),
		);
		expect({ ...error }).toEqual({
			onDone: "[function onDone]",
			nested: { map: new Map([["k", "[Symbol(s)]"]]), when: "[Promise]", ok: 1 },
			socket: "[instance of Socket]",
		});
	});
	it("keeps the fields of an instance whose class is neither an error nor sendable", () => {
		class Declined {
			message = "no funds";
			code = 402;
			retry = (): void => undefined;
		}
		expect(thrown(new Declined())).toStrictEqual({ message: "no funds", code: 402, retry: "[function retry]" });
		expect(thrown(new (class Empty {})())).toBe("[instance of Empty]");
	});
	it("has a note for a field whose getter throws, and keeps the fields after it", () => {
		const original = new Error("x");
		Object.defineProperty(original, "bad", {
			enumerable: true,
			get() {
				throw new Error("boom");
			},
		});
		const later = {
			first: { z: 1 },
			deep: [
				{
					get worse() {
						throw null;
					},
				},
			],
			same: { a: 1 },
		};
		const error = thrownError(Object.assign(original, { row: { a: 1 }, later, again: { a: 2 }, fresh: { z: 2 } }));
		expect({ ...error }).toEqual({
			bad: "[reading it threw Error: boom]",
			row: { a: 1 },
			later: "[reading it threw null]",
			again: { a: 2 },
			fresh: { z: 2 },
		});
	});
	it("has a note where it goes too deep", () => {
		let deep: Error | undefined;
		for (let i = 0; i < 600; i++) deep = new Error("x", { cause: deep });
		let last: unknown = thrown(deep);
		while (last instanceof Error) last = last.cause;
		expect(last).toBe("[nested deeper than 512]");
	});
	it("has a note for a field that is too large, and is sent without fields when all together are", () => {
		const limits = { ...defaultCodecLimits, maxBytes: 10_000 };
		const arrived = (fields: object) => {
			writer.reset();
			encodeError(writer, Object.assign(new RangeError("kept"), fields), limits);
			return decodeError(writer.bytes, 0, writer.position) as Error;
		};
		expect({ ...arrived({ body: "x".repeat(100_000), after: 1 }) }).toEqual({
			body: "[the encoded value exceeds the limit of 10000 bytes]",
			after: 1,
		});
		const error = arrived(Object.fromEntries(Array.from({ length: 5000 }, (_, i) => [`field${i}`, i])));
		expect(error).toBeInstanceOf(RangeError);
		expect(error.message).toBe("kept");
		expect(error.stack).toMatch(/^RangeError: kept\n/);
		expect(Object.keys(error)).toEqual([]);
	});
});

describe("anything can be thrown", () => {
	it.each([undefined, null, 5, "text", { code: 1 }, [1]])("%j arrives as it is", (value) => {
		expect(thrown(value)).toEqual(value);
	});
	it("a function arrives as a note", () => {
		expect(thrown(function stop() {})).toBe("[function stop]");
	});
	it("a value that throws at every access arrives as a note", () => {
		const { proxy, revoke } = Proxy.revocable(new Error("x"), {});
		revoke();
		expect(thrown(proxy)).toBe("[a thrown value that cannot be sent]");
		const trap = new Proxy(new Error("x"), {
			ownKeys: () => {
				throw new Error("no");
			},
		});
		expect(thrown(trap)).toMatchObject({ message: "x" });
		class Odd extends Error {
			static override name = 5 as unknown as string;
		}
		expect(thrown(new Odd("odd"))).toMatchObject({ message: "odd" });
	});
	it("is encoded without fail, whatever it holds", () => {
		const odd = fc.constantFrom(
			() => 1,
			Symbol("x"),
			new WeakMap(),
			new Proxy(
				{},
				{
					get: () => {
						throw 1;
					},
					ownKeys: () => {
						throw 2;
					},
				},
			),
		);
		const value = fc.anything({ values: [odd, fc.integer(), fc.string()], withMap: true, withSet: true });
		fc.assert(
			fc.property(value, (field) => {
				const back = thrownError(Object.assign(new Error("x"), { field }));
				expect(back.message).toBe("x");
				thrown(field);
			}),
			{ numRuns: 500 },
		);
		expect(writer.busy).toBe(false);
	});
});

describe("an error as an ordinary value", () => {
	it("keeps class and fields", () => {
		writer.reset();
		encodeValue(writer, { errors: [new PaymentError("x", 5)] }, "value");
		const { errors } = decodeValue(writer.bytes, 0, writer.position) as { errors: PaymentError[] };
		expect(errors[0]!.describe()).toBe("x of 5");
	});
	it("is refused with what cannot be sent", () => {
		expect(() => encodeValue(writer, Object.assign(new Error("x"), { hook() {} }), "result")).toThrow(
			"result, .hook: a function",
		);
	});
});

describe("registering an error class", () => {
	it("refuses ids of built-in classes and what is not an error class", () => {
		const refused = expect.objectContaining({ code: "SKEIN_CONFIG_INVALID" });
		expect(() => registerErrorClass("TypeError", PaymentError)).toThrow(refused);
		expect(() => registerErrorClass("SkeinError", PaymentError)).toThrow(refused);
		expect(() => registerErrorClass("", PaymentError)).toThrow(refused);
		expect(() => registerErrorClass("x", Map as never)).toThrow(refused);
		expect(() => registerErrorClass("x", (() => 1) as never)).toThrow(refused);
	});
	it("is seen by every copy of this package in the realm", () => {
		const table = (globalThis as unknown as Record<symbol, Map<string, unknown>>)[Symbol.for("skein.error-classes")]!;
		expect(table.get("shop/PaymentError")).toBe(PaymentError);
	});
});

it("a warning says once that an error may have got the wrong one of two classes of its name", () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const declare = () => class Twin extends Error {};
	const [OfUsers, OfFiles] = [declare(), declare()];
	const error = thrown(new OfFiles());
	expect([error instanceof OfUsers, error instanceof OfFiles, error instanceof OfFiles]).toEqual([true, false, false]);
	expect(warn.mock.calls.map(([text]) => text)).toEqual([expect.stringContaining("two error classes are named Twin")]);
});

it("the first test with a class of the same name and other code gives a warning", () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const OfUsers = class Namesake extends Error {};
	const OfFiles = class Namesake extends Error {
		readonly path = "/";
	};
	const [ofUsers, ofFiles] = [new OfUsers(), new OfFiles()];
	expect(thrown(ofUsers)).toBeInstanceOf(OfUsers);
	const error = thrown(ofFiles);
	expect(warn).not.toHaveBeenCalled();
	expect(error).toBeInstanceOf(OfUsers);
	expect(warn.mock.calls).toEqual([[expect.stringContaining("class Namesake, although"), expect.anything()]]);
});

it("ids of their own tell two classes apart, although the macro has given both the same one", () => {
	const declare = (id: string) => {
		class Missing extends Error {}
		registerErrorClass("shop/Missing", Missing);
		registerErrorClass(id, Missing);
		return Missing;
	};
	const OfFiles = declare("shop/files/Missing");
	writer.reset();
	encodeError(writer, new OfFiles());
	// Only the receiver has loaded the other class.
	declare("shop/users/Missing");
	expect(Object.getPrototypeOf(decodeError(writer.bytes, 0, writer.position))).toBe(OfFiles.prototype);
});

describe("two classes that the macro has given one id", () => {
	const declare = (name: string, file: string) => {
		class Declared extends Error {}
		registerDeclaredErrorClass(`shop/${name}`, Declared, `shop/${file}/${name}`);
		return Declared;
	};

	it("arrive as themselves if the sender has loaded both", () => {
		using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
		for (const Class of [declare("Gone", "users"), declare("Gone", "files")]) {
			expect(Object.getPrototypeOf(thrown(new Class()))).toBe(Class.prototype);
		}
		expect(warn).not.toHaveBeenCalled();
	});

	it("get one warning otherwise, which a reloaded module does not cause", () => {
		using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
		declare("Lost", "files");
		thrown(new (declare("Lost", "files"))());
		expect(warn).not.toHaveBeenCalled();
		declare("Lost", "users");
		for (const _ of [1, 2]) decodeError(writer.bytes, 0, writer.position);
		expect(warn.mock.calls).toEqual([[expect.stringContaining("two error classes are named Lost"), expect.anything()]]);
	});
});

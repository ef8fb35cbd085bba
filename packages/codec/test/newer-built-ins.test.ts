// Tests the values of Temporal, Float16Array and SuppressedError.
import { runInNewContext } from "node:vm";
import {
	ByteWriter,
	decodeForDisplay,
	decodeValue,
	encodeError,
	encodeValue,
	hasReference,
	kindsWritten,
	unpackValues,
	ValuePacker,
} from "@skein/codec";
import { afterEach, expect, it, vi } from "vitest";

afterEach(() => void vi.unstubAllGlobals());

function encoded(write: (writer: ByteWriter) => void): Uint8Array {
	const writer = new ByteWriter();
	write(writer);
	return writer.bytes.slice(0, writer.position);
}
const bytesOf = (value: unknown): Uint8Array => encoded((writer) => encodeValue(writer, value, "result"));
const decoded = <T>(bytes: Uint8Array): T => decodeValue(bytes, 0, bytes.length) as T;
const sent = <T>(value: T): T => decoded(bytesOf(value));

/** Values of Temporal have no fields, so `toEqual` may not tell them apart. These are their class and all their getters. */
function contentsOf(value: object): unknown[] {
	const prototype: object = Object.getPrototypeOf(value);
	const getters = Object.entries(Object.getOwnPropertyDescriptors(prototype)).filter(([, { get }]) => get);
	return [prototype.constructor, String(value), getters.map(([key]) => [key, Reflect.get(value, key)])];
}

const DAY = Temporal.PlainDate.from("2024-02-29");

it.each<[string, object]>([
	["an instant with nanoseconds", new Temporal.Instant(1_700_000_000_123_456_789n)],
	["the earliest instant", new Temporal.Instant(-(864n * 10n ** 19n))],
	["the second 02:30 of a night", Temporal.ZonedDateTime.from("2024-10-27T02:30:00.000000001+01:00[Europe/Berlin]")],
	["an offset with seconds", Temporal.ZonedDateTime.from("1970-01-01T12:00[Africa/Monrovia][u-ca=hebrew]")],
	["a time zone that is an offset", new Temporal.ZonedDateTime(0n, "-03:30")],
	["a date in another calendar", DAY.withCalendar("japanese")],
	["the earliest date", new Temporal.PlainDate(-271_821, 4, 19)],
	["a time", Temporal.PlainTime.from("23:59:59.999999999")],
	["a date and a time", DAY.toPlainDateTime("00:00:00.000001").withCalendar("persian")],
	["a month", DAY.toPlainYearMonth()],
	["a leap month", Temporal.PlainYearMonth.from({ year: 5784, monthCode: "M05L", calendar: "hebrew" })],
	["a leap day", DAY.toPlainMonthDay()],
	["a day of a leap month", Temporal.PlainMonthDay.from({ monthCode: "M05L", day: 3, calendar: "hebrew" })],
	["a duration in its own units", Temporal.Duration.from({ months: -14, minutes: -90, milliseconds: -1_500 })],
])("sends %s whole", (_, value) => {
	expect(contentsOf(sent(value))).toEqual(contentsOf(value));
});

it("sends the values of another realm, and those in a cycle", () => {
	const cycle: unknown[] = [runInNewContext('Temporal.PlainDate.from("2024-02-29")')];
	cycle.push(cycle);
	expect(contentsOf(sent(cycle)[0] as object)).toEqual(contentsOf(DAY));
});

it("refuses a subclass, and the class of a polyfill, which would arrive as another class", () => {
	class Birthday extends Temporal.PlainDate {}
	class PlainDate {}
	Object.defineProperty(PlainDate.prototype, Symbol.toStringTag, { value: "Temporal.PlainDate" });
	expect(() => sent(new Birthday(2000, 1, 1))).toThrow("add sendable(Birthday");
	expect(() => sent(new PlainDate())).toThrow("add sendable(PlainDate");
});

it("treats them as data, and not as references", () => {
	const before = kindsWritten;
	const packer = new ValuePacker(1_024);
	expect([packer.add(DAY), hasReference(DAY), kindsWritten]).toEqual([true, false, before]);
	expect(String(unpackValues(packer.bytes()))).toBe("2024-02-29");
	expect(String(decodeForDisplay(() => sent(DAY)))).toBe("2024-02-29");
});

it("a runtime without Temporal says so, and gets a thrown error with a note", () => {
	const error = Object.assign(new Error("late"), { due: DAY });
	const [value, thrown] = [bytesOf(DAY), encoded((writer) => encodeError(writer, error))];
	expect(String(decoded<typeof error>(thrown).due)).toBe("2024-02-29");
	vi.stubGlobal("Temporal", undefined);
	expect(() => decoded(value)).toThrow(/Temporal\.PlainDate: .*this runtime has no Temporal/);
	expect(decoded(thrown)).toMatchObject({ message: "late", due: "[instance of PlainDate]" });
});

it("sends a Float16Array, also in a thrown error", () => {
	const halves = Float16Array.of(1, 0.1, -0, 65_504).subarray(1);
	expect(sent(halves)).toStrictEqual(halves);
	const thrown = encoded((writer) => encodeError(writer, Object.assign(new Error("x"), { halves })));
	expect(decoded<{ halves: unknown }>(thrown).halves).toStrictEqual(halves);
});

it("what using throws arrives as a SuppressedError with both errors", () => {
	const error = new SuppressedError(new TypeError("close"), new RangeError("query"));
	const arrived = decoded<SuppressedError>(encoded((writer) => encodeError(writer, error)));
	expect(arrived instanceof SuppressedError).toBe(true);
	expect([arrived.error, arrived.suppressed]).toStrictEqual([error.error, error.suppressed]);
});

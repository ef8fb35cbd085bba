/** Optional features of `tcp://` and `ws://` channels. */
import { SkeinError } from "@skein/kernel";
import { checkCount } from "../message/elements.js";
import type { MessageType } from "../message/message-type.js";
import type { Consumers, WhenFull } from "../ring/ring-memory.js";

/** All programs that open the channel give the same `acknowledge`, `replay` and `routeBy`, because any of them may have the ring. */
export interface SocketFeatures<V> {
	/**
	 * At-least-once delivery: a message is retained until its reader releases it, and is redelivered to another reader if
	 * that one ends first. Default: false.
	 */
	readonly acknowledge?: boolean | undefined;
	/** How many recent messages are retained for readers that join late or reconnect. Default: none. */
	readonly replay?: number | undefined;
	/**
	 * Where this end starts reading: at the oldest retained message, or at this sequence number. Default: at new
	 * messages.
	 */
	readonly from?: "start" | number | undefined;
	/** A filter: this end receives only matching messages. Messages that match no reader are dropped. Default: all. */
	readonly where?: Where<V> | undefined;
	/** Messages with the same value in this field go to the same reader, until a reader joins or leaves. */
	readonly routeBy?: (keyof V & string) | undefined;
	/** Compresses messages in transit. Default: false. */
	readonly compress?: boolean | undefined;
}

/** The same as plain data. */
export interface WireOptions extends Omit<SocketFeatures<unknown>, "where" | "routeBy"> {
	readonly where?: WireWhere | undefined;
	readonly routeBy?: string | undefined;
	/** Set for a broadcast channel. The value is the policy for a reader without a free slot. */
	readonly all?: WhenFull | undefined;
}

interface GivenOptions extends Omit<WireOptions, "all"> {
	readonly consumers?: Consumers | undefined;
	readonly whenFull?: WhenFull | undefined;
}

/** Returns undefined if nothing is asked for. @throws SKEIN_CHANNEL_INVALID */
export function checkSocketOptions(
	address: string,
	of: MessageType<unknown>,
	{ acknowledge, replay, from, where, routeBy, compress, consumers, whenFull = "wait" }: GivenOptions,
): WireOptions | undefined {
	const given = Object.entries({ acknowledge, replay, from, where, routeBy, compress }).filter(
		([, value]) => value !== undefined && value !== false,
	);
	const all = consumers === "all" ? { all: whenFull } : undefined;
	if (given.length === 0) return all;
	const refuse = (reason: string): never => {
		throw new SkeinError("SKEIN_CHANNEL_INVALID", `the channel ${address} cannot be opened: ${reason}`);
	};
	if (!/^(tcp|ws):/.test(address)) refuse(`only tcp:// and ws:// support ${given.map(([name]) => name).join(", ")}`);
	const alone = given.map(([name]) => name).filter((name) => name !== "where" && name !== "compress");
	if (all !== undefined && alone.length > 0) refuse(`consumers: "all" cannot be combined with ${alone.join(", ")}`);
	if (replay !== undefined) checkCount("replay", replay);
	if (from !== undefined && replay === undefined)
		refuse("`from` needs `replay`, which sets how many messages are retained");
	if (from !== undefined && from !== "start" && !(Number.isSafeInteger(from) && from >= 0)) {
		refuse(`from is ${JSON.stringify(from)}, but must be "start" or a message number of 0 or more`);
	}
	if (where !== undefined) testOf(of, where);
	if (routeBy !== undefined && !fieldsOf(of).has(routeBy)) refuse(`there is no field ${JSON.stringify(routeBy)}`);
	const written = JSON.stringify(Object.fromEntries(given), (_, one) => (typeof one === "bigint" ? String(one) : one));
	return { ...(JSON.parse(written) as WireOptions), ...all };
}

/** The features that a ring offers its readers and writers. Sent in each handshake. */
export const offersOf = (features: WireOptions = {}): readonly string[] => [
	"where",
	"confirm",
	...deliveryFeaturesOf(features),
];

/** What an end needs that the ring does not offer. */
export function missingIn(offers: readonly string[], features: WireOptions = {}): readonly string[] {
	const needed = [...(features.where === undefined ? [] : ["where"]), ...deliveryFeaturesOf(features)];
	return needed.filter((one) => !offers.includes(one));
}

const deliveryFeaturesOf = ({ acknowledge, replay, routeBy, all }: WireOptions): readonly string[] => [
	...(all === undefined ? [] : ['consumers: "all"']),
	...(acknowledge === true ? ["acknowledge"] : []),
	...(replay === undefined ? [] : ["replay"]),
	...(routeBy === undefined ? [] : [`routeBy ${routeBy}`]),
];

/** A value, a list of values, or a range that includes both ends. */
type Condition<N> = N | readonly N[] | { readonly min?: N; readonly max?: N };

/**
 * A reader wants only the messages of a `struct` that meet all of these conditions. The program that hosts the ring
 * checks them, so they are plain data, which every program understands.
 * @example { id: 7, price: { min: 100 } }
 */
export type Where<V> = { readonly [K in keyof V & string]?: Condition<V[K]> };

/** A message of named numbers. */
export type Row = Record<string, number | bigint>;
export type Test = (row: Row) => boolean;

/** What the compiler cannot check, for example in a handshake. Bigints are strings there. */
type WireWhere = Readonly<Record<string, unknown>>;

/** @throws SKEIN_CHANNEL_INVALID */
export function testOf(of: MessageType<unknown>, where: WireWhere): Test {
	const fields = fieldsOf(of);
	const sample = of.view(new ArrayBuffer(of.bytes), 0, of.bytes) as Row;

	/** The value as messages store it: an f32 field holds not 0.1 but the nearest float. */
	const stored = (name: string, given: unknown): number | bigint => {
		const isBig = typeof sample[name] === "bigint";
		if (isBig ? /^-?\d+$/.test(String(given)) : typeof given === "number") {
			sample[name] = isBig ? BigInt(given as string) : (given as number);
			const has = sample[name];
			if (fields.get(name)!.startsWith("f") ? !Number.isNaN(has) : String(has) === String(given)) return has;
		}
		throw invalid(
			`the field ${JSON.stringify(name)} has the type ${fields.get(name)}, which cannot hold ${String(given)}`,
		);
	};

	const tests = Object.entries(where).map(([name, condition]): Test => {
		if (!fields.has(name)) throw invalid(`there is no field ${JSON.stringify(name)}`);
		if (Array.isArray(condition)) {
			const values = new Set(condition.map((one) => stored(name, one)));
			return (row) => values.has(row[name]!);
		}
		if (typeof condition !== "object" || condition === null) {
			const value = stored(name, condition);
			return (row) => row[name] === value;
		}
		const unknown = Object.keys(condition).find((key) => key !== "min" && key !== "max");
		if (unknown !== undefined) throw invalid(`a range has min and max, not ${JSON.stringify(unknown)}`);
		const { min, max } = condition as { readonly min?: unknown; readonly max?: unknown };
		const [lower, upper] = [min, max].map((end) => (end === undefined ? undefined : stored(name, end)));
		return (row) => (lower === undefined || row[name]! >= lower) && (upper === undefined || row[name]! <= upper);
	});
	return (row) => tests.every((test) => test(row));
}

/** The fields with their types. @throws SKEIN_CHANNEL_INVALID for other messages */
function fieldsOf({ description }: Pick<MessageType<unknown>, "description">): ReadonlyMap<string, string> {
	if (description.kind === "struct") return new Map(description.fields);
	throw invalid(`messages of the kind ${description.kind} have no fields; use a struct`);
}

const invalid = (reason: string): SkeinError =>
	new SkeinError("SKEIN_CHANNEL_INVALID", `invalid message selection: ${reason}`);

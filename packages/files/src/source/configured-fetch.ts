/**
 * Finds out whether the program has configured `fetch`, for a proxy, certificates, tracing or a mock. Node.js has no API
 * for that, so whatever is not recognised as its default counts as configured.
 */
import { hasSubscribers } from "node:diagnostics_channel";

interface Dispatcher {
	dispatch(options: object, handler: Handler): boolean;
}

/** Has the methods of one of undici's two interfaces. Node 26 uses the second. */
interface Handler {
	/** @param fields names and values in turn */
	onHeaders?(status: number, fields: Buffer[], ...rest: unknown[]): boolean;
	/** `fetch` reads `rawHeaders` if it is a list of fields, and otherwise `headers`. */
	onResponseStart?(controller: { rawHeaders?: unknown }, status: number, headers: object, ...rest: unknown[]): void;
}

export const isFetchConfigured = (): boolean =>
	isFetchReplaced() ||
	process.env.NODE_USE_ENV_PROXY !== undefined ||
	hasSubscribers("undici:request:create") ||
	![dispatcherOf(1), dispatcherOf(2)].every((one) => isDefault(one) || isAdapter(one));

/** Has the value of `Content-Encoding` if `withoutDecoding` has hidden that from `fetch`. */
export const UNDECODED_HEADER = "x-skein-content-encoding";

/**
 * Options with which `fetch` leaves a body compressed, because it would accept one that is truncated. A replaced `fetch`
 * gets none: it may have a dispatcher of its own.
 */
export const withoutDecoding = (): object => (isFetchReplaced() ? {} : { dispatcher: hidingEncoding });

const hidingEncoding: Dispatcher = {
	dispatch(options, handler) {
		const { onHeaders, onResponseStart } = handler;
		if (onResponseStart !== undefined)
			handler.onResponseStart = (controller, status, headers, ...rest) => {
				if (Array.isArray(controller.rawHeaders)) controller.rawHeaders = renamed(controller.rawHeaders);
				const entries = Object.entries(headers).map(renamed);
				onResponseStart.call(handler, controller, status, Object.fromEntries(entries), ...rest);
			};
		if (onHeaders === undefined) return (dispatcherOf(2) ?? dispatcherOf(1))!.dispatch(options, handler);
		handler.onHeaders = (status, fields, ...rest) => onHeaders.call(handler, status, renamed(fields), ...rest);
		return dispatcherOf(1)!.dispatch(options, handler);
	},
};

const renamed = <T>(fields: readonly T[]): (T | Buffer)[] =>
	fields.map((field, index) =>
		index % 2 === 0 && /^content-encoding$/i.test(String(field)) ? Buffer.from(UNDECODED_HEADER) : field,
	);

const isFetchReplaced = (): boolean => !Function.prototype.toString.call(fetch).includes("internal/deps/undici");

/** Undefined until `fetch` is loaded. @param version of undici's interface for handlers */
const dispatcherOf = (version: number): Dispatcher | undefined =>
	Reflect.get(globalThis, Symbol.for(`undici.globalDispatcher.${version}`));

/** Whoever sets the dispatcher of the second interface also offers it through the first, in this wrapper. */
const isAdapter = (dispatcher: Dispatcher | undefined): boolean =>
	dispatcher?.constructor?.name === "Dispatcher1Wrapper";

function isDefault(dispatcher: Dispatcher | undefined): boolean {
	if (dispatcher === undefined) return true;
	const { options, factory } = Object.fromEntries(
		Object.getOwnPropertySymbols(dispatcher).map((key) => [key.description, Reflect.get(dispatcher, key)]),
	);
	return (
		dispatcher.constructor?.name === "Agent" &&
		dispatcher.dispatch === Object.getPrototypeOf(dispatcher).dispatch &&
		factory?.name === "defaultFactory" &&
		options !== undefined &&
		Object.values(options).every((value) => value === undefined || value === Number.POSITIVE_INFINITY)
	);
}

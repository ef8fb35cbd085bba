/**
 * Propagates the values of the program's `AsyncLocalStorage` instances with its calls. The configuration lists the instances, and a value
 * is matched to its instance by position. Threads import the configuration file, so they have the same list.
 *
 * X1  a call without a value in any of them has no context section.
 * X2  a value that cannot be sent fails the call.
 */
import { type AsyncLocalStorage, AsyncResource } from "node:async_hooks";
import { ByteWriter, decodeValue, encodeValue, kindsWritten, takeLate } from "@skein/codec";
import { encodeSection, SectionTag, SkeinError } from "@skein/kernel";

/** The section of a call, or a function that creates it as soon as the configuration is known. */
export type CallContext = Uint8Array | (() => Uint8Array | undefined) | undefined;

/** Undefined until the configuration of this thread is known. */
let instances: readonly AsyncLocalStorage<unknown>[] | undefined;
/** False if the configuration names none. Then a call asks for nothing else. */
export let mayHaveContext = true;

/** Called with what the configuration says. One without `context` changes nothing for other runtimes of the process. */
export function useContext(given: readonly AsyncLocalStorage<unknown>[] | undefined): void {
	instances = given ?? instances ?? [];
	mayHaveContext = instances.length > 0;
}

/** Captures the current values of the instances. @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT */
export function takeContext(): CallContext {
	if (instances === undefined) {
		// `AsyncLocalStorage.snapshot` costs many times as much, and a program may make all its calls before its runtime has started.
		const context = new AsyncResource("SkeinCall");
		return () => context.runInAsyncScope(encodeContext);
	}
	return encodeContext();
}

function encodeContext(): Uint8Array | undefined {
	const values = (instances ?? []).map((instance) => instance.getStore());
	if (values.every((value) => value === undefined)) return undefined;
	const writer = new ByteWriter(256);
	const before = kindsWritten;
	encodeValue(writer, values, "context");
	// Such values may have to be read before the function starts, and nothing waits for them here.
	if (kindsWritten !== before) {
		const message = "context: only plain values can be sent, not files, shared values or actor references";
		throw new SkeinError("SKEIN_CODEC_UNSENDABLE", message);
	}
	return encodeSection(SectionTag.context, writer.bytes.subarray(0, writer.position));
}

/** The section, if there is one. Call this when the configuration is known. */
export const contextSection = (context: CallContext): Uint8Array | undefined =>
	typeof context === "function" ? context() : context;

/** @param section the content of the section @throws SKEIN_LINK_FRAME, SKEIN_CODEC_MALFORMED */
export function readContext(section: Uint8Array): readonly unknown[] {
	const values = decodeValue(section, 0, section.length);
	if (takeLate() === undefined && Array.isArray(values)) return values;
	throw new SkeinError("SKEIN_LINK_FRAME", "the context of a call must be a list of plain values");
}

/** Whether the configuration names any instances. */
export const hasContext = (): boolean => instances !== undefined && instances.length > 0;

/** Runs `body` with these values and no others, whatever the code that calls this belongs to. */
export function inContext<T>(values: readonly unknown[] | undefined, body: () => T): T {
	const enter = (at: number): T =>
		at === instances!.length ? body() : instances![at]!.run(values?.[at], () => enter(at + 1));
	return enter(0);
}

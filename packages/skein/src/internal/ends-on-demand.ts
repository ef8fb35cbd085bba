/**
 * Lets ends of the channels of `skein/sync` be arguments. They are known by a method, so that nothing is loaded for
 * them before the first one is sent.
 */
import { copyWith } from "@skein/codec";
import { lazyImport } from "@skein/kernel";
import { type AddressedSpawns, registerValueKind, ValueNotReady, type WaitingCall } from "@skein/runtime/seam";
import type * as SyncNodes from "@skein/sync-nodes";

const END = Symbol.for("skein.end");
const load = lazyImport(() => import("@skein/sync-nodes"));

type TransferredEnd = Parameters<typeof SyncNodes.closeEnds>[0][number];

interface End {
	[END](): TransferredEnd;
}

/** Stands for an end among the arguments that are sent. */
class SentEnd implements End {
	readonly given: TransferredEnd;
	parts: SyncNodes.EndParts | undefined;

	constructor(end: End) {
		this.given = end[END]();
	}

	[END](): TransferredEnd {
		return this.given;
	}
}

/** The ends are taken at once. So the caller may close its own ones when `spawnFn` has returned. */
async function prepare(args: readonly unknown[], call: WaitingCall<AddressedSpawns>): Promise<readonly unknown[]> {
	const sent: SentEnd[] = [];
	const replace = (leaf: unknown): unknown => {
		if (typeof leaf !== "object" || leaf === null || leaf instanceof SentEnd || !(END in leaf)) return leaf;
		return sent[sent.push(new SentEnd(leaf as End)) - 1];
	};
	let replaced: readonly unknown[];
	try {
		replaced = copyWith(args, replace) as unknown[];
	} catch (error) {
		// Some may have been taken before the error.
		(await load()).closeEnds(sent.map(({ given }) => given));
		throw error;
	}
	const { openEnds } = await load();
	const opened = await openEnds(
		sent.map(({ given }) => given),
		call,
	);
	for (const [at, parts] of opened.entries()) sent[at]!.parts = parts;
	return replaced;
}

registerValueKind<End>({
	tag: "skein.end",
	is: (value) => typeof (value as Partial<End>)[END] === "function",
	write(end, out) {
		const parts = end instanceof SentEnd ? end.parts : undefined;
		if (parts === undefined) throw new ValueNotReady("the end of a channel", prepare);
		out.add(parts);
	},
	read(input) {
		const parts = input.next() as SyncNodes.EndParts;
		return load().then(({ readEnd }) => readEnd(parts));
	},
});

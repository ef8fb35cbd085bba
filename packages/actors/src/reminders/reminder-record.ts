/**
 * The stored form of reminders. A page holds the reminders of some actors: a line of JSON, followed by the encoded arguments in the same order.
 *
 * Version 1, which 0.3.0 reads, has one page for each of `SHARD_COUNT` shards. Version 2 divides a shard into buckets, each with a page, and has an
 * index that says when each bucket is due. Later versions are rejected.
 */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { hashText, mixHash, SkeinError } from "@skein/kernel";
import type { ServiceSettings } from "@skein/runtime/seam";
import type { CallLimits } from "../message-limits.js";
import { prefixOf } from "../state/namespace.js";
import { DEFAULT_STORE, directoryOf } from "../state/store-directory.js";

/** `every` is in milliseconds, and counts from the time `from`. */
export type Repetition =
	{ readonly every: number; readonly from: number } | { readonly cron: string; readonly timeZone: string };

export interface StoredReminder {
	/** The id of the keyed actor. */
	readonly actor: string;
	readonly method: string;
	/** A reminder that replaces this one has another number. */
	readonly number: string;
	/** In milliseconds since 1970. */
	readonly due: number;
	/** Only in version 2. */
	readonly repeat?: Repetition | undefined;
	/** The URL of the module that declares the class. In version 2 it is relative to the working directory of the node. */
	readonly module?: string | undefined;
	readonly limits?: CallLimits | undefined;
	/** The cluster that set it, unless that is the one to which the store belongs. */
	readonly cluster?: string | undefined;
	/** Set if a call of the reminder that this one has replaced must not run any more. */
	readonly withdraws?: true | undefined;
	/** How many times in a row the method has thrown. */
	readonly failures?: number;
	/** The lease of the node that is calling the method. The time is in milliseconds since 1970. */
	readonly call?: { readonly by: string; readonly until: number } | undefined;
	/** In the generic encoding. */
	readonly args: Uint8Array;
}

/** Where reminders are stored. Without a bucket, it is the shard's page of version 1. */
export interface Page {
	readonly shard: number;
	readonly bucket?: number;
}

/** Records when each bucket of one shard must be read. */
export interface ShardIndex {
	/** The last stamp that an entry got. */
	readonly stamp: number;
	/** No reminder of a bucket is due before `due`. A writer changes `stamp` before it stores an earlier one. */
	readonly entries: readonly (readonly [bucket: number, due: number, stamp: number])[];
}

const NEWLINE = 10;

/** Nodes share the work by shards. */
export const SHARD_COUNT = 64;
/** Of all shards together. With a million reminders, a bucket has about 60. */
const BUCKET_COUNT = SHARD_COUNT * 256;
/** This record exists as soon as there was a reminder. So a cluster without any reads nothing else. */
export const MARKER_RECORD = "reminders";

export function pageOf(actor: string): Required<Page> {
	const bucket = mixHash(hashText(actor)) % BUCKET_COUNT;
	return { shard: bucket % SHARD_COUNT, bucket };
}

export const nameOfPage = ({ shard, bucket }: Page): string =>
	bucket === undefined ? `${MARKER_RECORD}${shard}` : `${MARKER_RECORD}bucket${bucket}`;
export const nameOfIndex = (shard: number): string => `${MARKER_RECORD}index${shard}`;

/** Infinity if there is no reminder. */
export const earliestOf = (all: readonly StoredReminder[]): number =>
	all.reduce((earliest, { due }) => Math.min(earliest, due), Number.POSITIVE_INFINITY);

export function writeReminders(all: readonly StoredReminder[], version: 1 | 2): Uint8Array {
	const reminders = all.map(({ args, ...head }) => ({ ...head, length: args.length }));
	const line = `${JSON.stringify({ version, reminders })}\n`;
	return Buffer.concat([Buffer.from(line), ...all.map(({ args }) => args)]);
}

/** @throws SKEIN_ACTOR_STATE_FORMAT */
export function readReminders(bytes: Uint8Array): StoredReminder[] {
	const end = bytes.indexOf(NEWLINE);
	type Head = Omit<StoredReminder, "args"> & { readonly length: number };
	const { reminders } = readJson<{ readonly reminders: readonly Head[] }>(bytes.subarray(0, end));
	let at = end + 1;
	return reminders.map(({ length, ...reminder }) => {
		at += length;
		return { ...reminder, args: bytes.subarray(at - length, at) };
	});
}

export const writeIndex = ({ stamp, entries }: ShardIndex): Uint8Array =>
	Buffer.from(JSON.stringify({ version: 2, stamp, entries }));

/** @throws SKEIN_ACTOR_STATE_FORMAT */
export const readIndex = (bytes: Uint8Array): ShardIndex => readJson(bytes);

function readJson<T>(bytes: Uint8Array): T {
	const json = JSON.parse(Buffer.from(bytes).toString("utf8")) as T & { readonly version: number };
	if (json.version === 1 || json.version === 2) return json;
	const message = `the store has reminders of version ${json.version}; this release reads versions 1 and 2`;
	throw new SkeinError("SKEIN_ACTOR_STATE_FORMAT", message);
}

/**
 * Whether a starting node has to poll for reminders.
 * Only a directory can be checked without opening the store.
 */
export function mayHaveReminders(settings: ServiceSettings["actors"]): boolean {
	const { store } = settings ?? { store: DEFAULT_STORE };
	return (
		typeof store !== "string" ||
		!store.startsWith("file:") ||
		existsSync(join(directoryOf(store), prefixOf(settings?.namespace) + MARKER_RECORD))
	);
}

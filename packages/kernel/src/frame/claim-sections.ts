/** These sections of a frame say what a call claims of a node. The caller writes them, and the node reads them. */
import { type CallClaim, findClaimProblem } from "../contract/call-claim.js";
import { SkeinError } from "../skein-error.js";
import { isRecord } from "../type-guards.js";
import type { Frame } from "./frame.js";
import { frameSections } from "./frame-header.js";
import { eachSection, encodeSection, findSection, SECTION_HEADER_BYTES, SectionTag } from "./section.js";

/**
 * Encodes a call's claim as sections of its frame. Only the parts that the call uses get a section, so the result is
 * undefined if the claim is empty. The devices are left unchosen, for `writeDevices` to fill in.
 */
export function encodeClaim(claim: CallClaim): Uint8Array | undefined {
	const { amounts, tenant, priority, reservation } = claim;
	const { labels, preemptible, avoids, tolerations, stopGrace, tasks } = claim;
	const terms = { labels, preemptible, avoids, tolerations, stopGrace, tasks };
	const parts: Uint8Array[] = [];
	const json = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value));
	if (amounts !== undefined) parts.push(encodeSection(SectionTag.resources, json(amounts)), encodeDevices(amounts.gpu));
	if (Object.values(terms).some((term) => term !== undefined)) {
		parts.push(encodeSection(SectionTag.claim, json(terms)));
	}
	if (reservation !== undefined) {
		parts.push(encodeSection(SectionTag.reservation, new Uint8Array(Uint32Array.of(reservation).buffer)));
	}
	if (tenant !== undefined) parts.push(encodeSection(SectionTag.tenant, Buffer.from(tenant)));
	if (priority !== undefined) {
		parts.push(encodeSection(SectionTag.priority, new Uint8Array(Int32Array.of(priority).buffer)));
	}
	const all = Buffer.concat(parts);
	return all.length === 0 ? undefined : new Uint8Array(all);
}

type Draft = { -readonly [K in keyof CallClaim]: CallClaim[K] };

/**
 * Reads the claim of a call from its frame. The sender may have written anything, so all of it is checked.
 * Returns undefined if the call has no claim. @throws SKEIN_LINK_FRAME
 */
export function readClaim({ bytes, view, start }: Frame): CallClaim | undefined {
	if (frameSections(view, start) === 0) return undefined;
	let claim: Draft | undefined;
	eachSection(bytes, view, start, (tag, content, flags) => {
		const read = READERS[tag];
		if (read === undefined) return;
		claim ??= {};
		read(claim, content);
		if (tag === SectionTag.priority && (flags & PREEMPTS) !== 0) claim.preempts = true;
	});
	const problem = claim && findClaimProblem(claim);
	if (problem !== undefined) throw malformed(`invalid resource claim in a call: ${problem}`);
	return claim;
}

const READERS: Readonly<Record<number, (claim: Draft, content: Uint8Array) => void>> = {
	[SectionTag.resources](claim, content) {
		const amounts = parse(content, "the resources of a call");
		if (!isRecord(amounts) || !Object.values(amounts).every(isAmount)) {
			throw malformed("the resources of a call must be amounts of 0 or more");
		}
		claim.amounts = amounts as NonNullable<CallClaim["amounts"]>;
	},
	[SectionTag.devices](claim, content) {
		if (content.length % 4 !== 0) throw malformed("the device section of a call is truncated");
		const gpus = devicesIn(content);
		if (new Set(gpus).size !== gpus.length) throw malformed("a call lists the same device twice");
		if (gpus.length > 0) claim.gpus = gpus;
	},
	[SectionTag.claim](claim, content) {
		const parsed = parse(content, "the placement terms of a call");
		const { labels, preemptible, avoids, tolerations, stopGrace, tasks } = isRecord(parsed)
			? (parsed as CallClaim)
			: {};
		const texts = labels === undefined || (isRecord(labels) && Object.values(labels).every(isText));
		if (!isRecord(parsed) || !texts || !isListOfTerms(avoids) || !isListOfRecords(tolerations)) {
			throw malformed("the resource claim of a call is malformed");
		}
		if (labels !== undefined) claim.labels = labels;
		if (preemptible === true) claim.preemptible = true;
		if (avoids !== undefined) claim.avoids = avoids;
		if (tolerations !== undefined) claim.tolerations = tolerations;
		if (stopGrace !== undefined && isAmount(stopGrace)) claim.stopGrace = stopGrace;
		if (tasks !== undefined && Number.isInteger(tasks) && tasks > 0) claim.tasks = tasks;
	},
	[SectionTag.reservation](claim, content) {
		claim.reservation = word(content, "reservation").getUint32(0, true);
	},
	[SectionTag.tenant](claim, content) {
		claim.tenant = Buffer.from(content).toString("utf8");
	},
	[SectionTag.priority](claim, content) {
		claim.priority = word(content, "priority").getInt32(0, true);
	},
};

function parse(content: Uint8Array, what: string): unknown {
	try {
		return JSON.parse(Buffer.from(content).toString("utf8"));
	} catch (cause) {
		throw new SkeinError("SKEIN_LINK_FRAME", `${what} are not valid JSON`, { cause });
	}
}

function word(content: Uint8Array, what: string): DataView {
	if (content.length !== 4) throw malformed(`the ${what} of a call has ${content.length} bytes, not 4`);
	return new DataView(content.buffer, content.byteOffset, 4);
}

const isText = (value: unknown): value is string => typeof value === "string";
const isAmount = (value: unknown): boolean => typeof value === "number" && Number.isFinite(value) && value >= 0;
const isListOfRecords = (value: unknown): boolean =>
	value === undefined || (Array.isArray(value) && value.every(isRecord));

/** Checks only that terms have the shape of terms, with labels as strings. A wrong selector selects nothing. */
const isListOfTerms = (value: unknown): boolean => value === undefined || (Array.isArray(value) && value.every(isTerm));

function isTerm(value: unknown): boolean {
	if (!isRecord(value) || !isText(value.topologyKey)) return false;
	const { selector = {} } = value;
	return isRecord(selector) && [selector.function, selector.labels].every((one) => one === undefined || isText(one));
}
const malformed = (what: string): SkeinError => new SkeinError("SKEIN_LINK_FRAME", what);

/** No node can have more devices than this. */
const MAX_DEVICES = 4_096;
const UNCHOSEN = 0xffff_ffff;
const NONE: readonly number[] = Object.freeze([]);

/**
 * Encodes the section for a call that requests this many GPUs, or a fraction of one. It is empty if the call requests
 * none. The section has its full length from the start, so that the chosen devices can be written in place, without
 * encoding the call again.
 */
function encodeDevices(gpu: number | undefined): Uint8Array {
	if (gpu === undefined || gpu === 0 || gpu > MAX_DEVICES) return new Uint8Array();
	return encodeSection(SectionTag.devices, new Uint8Array(4 * Math.ceil(gpu)).fill(0xff));
}

/** Returns false if the frame has no space for that many devices. */
export function writeDevices({ bytes, view, start }: Frame, indexes: readonly number[]): boolean {
	const section = findSection(bytes, view, start, SectionTag.devices);
	if (section === undefined || section.length !== 4 * indexes.length) return false;
	const words = viewOf(section);
	for (const [position, index] of indexes.entries()) words.setUint32(4 * position, index, true);
	return true;
}

/** The result is empty if the call has no devices, or if none were chosen yet. */
export function readDevices({ bytes, view, start }: Frame): readonly number[] {
	if (frameSections(view, start) === 0) return NONE;
	const section = findSection(bytes, view, start, SectionTag.devices);
	return section === undefined ? NONE : devicesIn(section);
}

/** The content of the section as indexes. */
function devicesIn(section: Uint8Array): readonly number[] {
	const words = viewOf(section);
	const indexes: number[] = [];
	for (let at = 0; at + 4 <= section.length; at += 4) {
		const index = words.getUint32(at, true);
		if (index === UNCHOSEN) return NONE;
		indexes.push(index);
	}
	return indexes;
}

const viewOf = ({ buffer, byteOffset, length }: Uint8Array): DataView => new DataView(buffer, byteOffset, length);

/**
 * This flag of a call's priority says that other calls may be preempted for it. The node that places the call writes it
 * in place.
 */
const PREEMPTS = 2;

/** It does nothing if the call has no priority. */
export function writePreempts({ bytes, view, start }: Frame, preempts: boolean): void {
	const section = findSection(bytes, view, start, SectionTag.priority);
	if (section === undefined) return;
	const flags = section.byteOffset - bytes.byteOffset - SECTION_HEADER_BYTES + 1;
	view.setUint8(flags, preempts ? PREEMPTS : 0);
}

/**
 * Writes the number under which resources were reserved for a member of a gang, once all members fit.
 * `id` is 0 if nothing was reserved. It does nothing if the call is not a member of a gang.
 */
export function writeReservation({ bytes, view, start }: Frame, id: number): void {
	const section = findSection(bytes, view, start, SectionTag.reservation);
	if (section !== undefined) view.setUint32(section.byteOffset - bytes.byteOffset, id, true);
}

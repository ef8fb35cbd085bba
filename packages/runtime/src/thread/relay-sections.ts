/** The sections of a call that a thread gives to its node, and the definition of its function. */
import { encodeSection, type Frame, SectionTag, SkeinError } from "@skein/kernel";
import { contextSection, encodeDefinition } from "@skein/pool/thread";
import type { RegisteredFunction } from "@skein/registry";
import { FOR_RUN } from "../call/call-encoder.js";
import { type CallPlan, joinSections } from "../call/call-plan.js";
import type { Gang, GangMember } from "../call/gang.js";
import type { OutgoingCall } from "../call/outgoing-call.js";
import type { Copies } from "../call/prefer-copies.js";
import type { RelayOptions } from "../call/relay-call.js";
import { traceSection } from "../trace/open-tracing.js";

/** @throws SKEIN_FUNCTION_UNKNOWN */
export function definitionOf(entry: RegisteredFunction): Frame {
	const { index, id, fullId = id, module, options, contract, serves, calls, isForeign } = entry;
	if (module === undefined) throw new SkeinError("SKEIN_FUNCTION_UNKNOWN", `${id}: its module is not known`);
	return encodeDefinition({ index, id: fullId, module, options, contract, serves, calls, isForeign });
}

export function sectionsOf(
	call: OutgoingCall,
	trace: Uint8Array | undefined,
	copies: Copies | undefined,
): Uint8Array | undefined {
	const requested = relaySectionOf(call, copies);
	const { context, isForRun } = call.extras;
	if (trace === undefined && context === undefined && !isForRun) return requested;
	return joinSections(requested, trace && traceSection(trace), contextSection(context), isForRun ? FOR_RUN : undefined);
}

/** What the node must know about the call, besides its function's options. Undefined if nothing. */
function relaySectionOf(
	{ call, plan, extras: { gang }, to }: OutgoingCall,
	copies: Copies | undefined,
): Uint8Array | undefined {
	const { overrides, local } = plan;
	if (overrides === undefined && !local && copies === undefined) return to?.section;
	const isShared = gang === undefined && copies === undefined;
	let section = isShared ? planSections.get(plan) : undefined;
	if (section === undefined) {
		const requested: RelayOptions = {
			...overrides,
			...(local ? { local } : {}),
			...(gang === undefined ? {} : { member: memberOf(gang, call) }),
			...(copies === undefined ? {} : { copies }),
		};
		section = encodeSection(SectionTag.placement, Buffer.from(JSON.stringify(requested)));
		if (isShared) planSections.set(plan, section);
	}
	return to === undefined ? section : Buffer.concat([section, to.section]);
}

const planSections = new WeakMap<CallPlan, Uint8Array>();

/** The id of the first member that is sent identifies the gang. */
function memberOf(gang: Gang<OutgoingCall>, call: number): GangMember {
	gang.first ??= call;
	return { first: gang.first, size: gang.size, strategy: gang.strategy };
}

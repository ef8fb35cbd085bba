/** Makes the calls of a gang, all in one turn. If one of them has a kept result that is not ready, all wait for it. */
import { unmark } from "@skein/codec";
import { SkeinError } from "@skein/kernel";
import type { Caller } from "../caller.js";
import { copyArguments } from "../kept/call-arguments.js";
import { waitInside } from "../kept/fetch-inside.js";
import type { SpawnedCall } from "./spawned-call.js";
import type { JoinHandle } from "./task-handle.js";

interface Member {
	readonly call: SpawnedCall;
	readonly handle: JoinHandle<unknown>;
	readonly args: readonly unknown[];
}

/** @throws what keeps a member from being sent, if the gang does not wait */
export function startGang(caller: Caller, members: readonly Member[]): void {
	const waits = waitInside(members.map(({ args }) => args));
	if (waits === undefined) {
		startAll(caller, members);
		return;
	}
	// If the arguments cannot be copied, nobody else handles it.
	waits.catch(ignore);
	const waiting = members.map((member) => ({ ...member, args: copyArguments(member.args) }));
	startLater(caller, waiting, waits).catch((error: Error) => {
		for (const { call } of waiting)
			if (call.state !== "done" && !call.abortAsked) call.settleFailure({ kind: "unplaced", error });
	});
}

/** If a member cannot be sent, the members before it do not wait for it. */
function startAll(caller: Caller, members: readonly Member[]): void {
	for (const [at, { call, args }] of members.entries()) {
		try {
			caller.start(call, args);
		} catch (error) {
			for (const { handle } of members.slice(0, at)) handle.abort();
			unmark(members.map((member) => member.args));
			throw error;
		}
	}
}

async function startLater(caller: Caller, members: readonly Member[], first: Promise<unknown>): Promise<void> {
	const ended = Promise.race(members.map(({ call }) => call.ended()));
	for (const { call } of members)
		call.ownExtras().waiting = () => ({ summary: "its gang is waiting for a kept result", scores: {}, rejections: {} });
	// A result may be lost while another one is computed.
	for (let waits: Promise<unknown> | undefined = first; waits !== undefined;) {
		await Promise.race([waits, ended]);
		if (members.some(({ call }) => call.state === "done" || call.abortAsked))
			throw new SkeinError("SKEIN_TASK_CANCELLED", "another member of the gang ended before all members were placed");
		waits = waitInside(members.map(({ args }) => args));
	}
	startAll(caller, members);
}

const ignore = (): void => undefined;

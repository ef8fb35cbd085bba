/** What a dispatcher needs: the other parts of its runtime, and its limits. */
import type { Member } from "@skein/cluster";
import type { Attachment, ClusterView, Hello, Scheduler } from "@skein/kernel";
import type { Node } from "@skein/node";
import type { RegisteredFunction } from "@skein/registry";
import type { TenantOptions } from "@skein/scheduler";
import type { CallHosts } from "../engine/call-hosts.js";
import type { CallLog } from "./call-log.js";
import type { InDoubtCallsOptions } from "./in-doubt-calls.js";
import type { MissingSeed } from "./placement-errors.js";

export interface DispatcherOptions extends InDoubtCallsOptions {
	readonly node: Node;
	readonly scheduler: Scheduler;
	readonly log: CallLog;
	/** With `withRunningCalls`, the view includes what runs on the nodes, which most calls do not need for their placement. */
	readonly view: (withRunningCalls: boolean) => ClusterView;
	readonly peer: (name: string) => Member | undefined;
	/** All other nodes, including those without a link. */
	readonly peers: () => readonly Member[];
	/** Dials a node without a link. Resolves after the attempt. */
	readonly connect: (member: Member) => Promise<void>;
	/** Seed addresses that do not respond, each with its last error. More nodes may still join through them. */
	readonly missingSeeds: () => readonly MissingSeed[];
	/** Whether nodes were named that have not been tried yet. A call that fits nowhere may fit on one of them. */
	readonly isMeeting: () => boolean;
	/** Called for each call that is about to go to another node. */
	readonly onRemoteCall?: ((entry: RegisteredFunction, peer: Hello) => void) | undefined;
	/** Gets the attachments of calls that another node has completed. */
	readonly recycle: (attachments: readonly Attachment[]) => void;
	/** What runs the calls on this node that do not go to its shared threads. Absent if there are no such calls. */
	readonly hosts?: Pick<CallHosts, "of"> | undefined;
	/** How many calls may wait, either for a node or for their turn on a link. */
	readonly maxPending: number;
	/** The maximum number of calls in flight on one link. */
	readonly window: number;
	/** How many milliseconds a call waits for a node that could run it to join. */
	readonly joinTimeout: number;
	/** By default there are no tenants, and calls wait by priority and age. */
	readonly tenants?: Readonly<Record<string, TenantOptions>>;
}

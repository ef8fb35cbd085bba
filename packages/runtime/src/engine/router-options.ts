/** What a `LinkRouter` needs of its node. */
import type { Member } from "@skein/cluster";
import type { NodeRequest, NodeUpdate } from "@skein/kernel";
import type { Node } from "@skein/node";
import type { FunctionTable } from "@skein/registry";
import type { LinkAccess } from "../access/link-access.js";
import type { Dispatcher } from "../call/dispatcher.js";
import type { CallHosts } from "./call-hosts.js";

export interface RouterOptions {
	readonly node: Node;
	readonly dispatcher: Dispatcher;
	/** The functions that the peer knows. */
	readonly functions: Pick<FunctionTable, "list">;
	readonly hosts?: Pick<CallHosts, "of"> | undefined;
	/** The maximum number of calls in flight on a link. */
	readonly window: number;
	/** How many of these calls may have streams. */
	readonly maxStreams: number;
	/** What the peer may do here. If absent, it may do everything, and nothing is checked. */
	readonly access?: LinkAccess | undefined;
	/** Whether the peer has abandoned the link that begins with this call. */
	readonly isGivenUp?: (first: string) => boolean;
	readonly onControl: (peer: Member, message: NodeUpdate | NodeRequest) => void;
	readonly onBusy: (peer: Member, busy: boolean) => void;
}

export type { ClusterTable, KnownAddress, KnownNode, KnownState } from "./cluster-table.js";
export { createMembership } from "./create-membership.js";
export { DetachedNodes } from "./detached-nodes.js";
export {
	type Heartbeat,
	type HeartbeatOptions,
	type HeartbeatProbe,
	probeHeartbeat,
	startHeartbeat,
} from "./heartbeat/heartbeats.js";
export { isSilence } from "./lost-links.js";
export { type Fits, Member, type ResourceHold } from "./member.js";
export type { ClusterEvent, Membership, MembershipOptions } from "./membership-contract.js";
export {
	type LeaseClaim,
	type LeaseStore,
	resolveSplit,
	type Split,
	type SplitMember,
	takeLease,
} from "./resolve-split.js";
export type { SplitRules } from "./split-vote.js";
export { LEASE_TIMEOUT_SHARE, SplitWatch, type SplitWatchOptions } from "./split-watch.js";
export { suspicionTimeout } from "./suspicion.js";

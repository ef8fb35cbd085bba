/** This file converts the payload of CONTROL frames: what nodes send each other, and the last message of a link. */
import {
	type ControlMessage,
	errorMessage,
	MAX_EXPLANATION,
	MAX_MEMBERS,
	type MemberStatus,
	type MemberUpdate,
	type NodeChange,
	SkeinError,
} from "@skein/kernel";
import * as wire from "../generated/skein/v1/link.js";
import {
	checkAmount,
	checkName,
	countFields,
	type FieldRule,
	type FieldRules,
	scalar,
	toRecord,
} from "./field-checks.js";
import {
	entriesRule,
	fromFunctions,
	fromNode,
	fromState,
	fromTaint,
	functionsRule,
	nodeRule,
	stateRule,
	taintsRule,
	toFunctions,
	toNode,
	toState,
	toTaint,
} from "./node-message.js";

/** The keys of these rules are the field numbers of `link.proto`. */
const memberRule: FieldRule = {
	max: MAX_MEMBERS,
	fields: { 1: scalar, 2: scalar, 3: scalar, 4: scalar, 5: scalar, 6: nodeRule, 7: scalar, 8: scalar },
};

const manageRule: FieldRule = {
	max: 1,
	fields: { 1: taintsRule, 2: taintsRule, 3: entriesRule, 4: { max: 1_000 } },
};

/** The last message of a link. `code` is empty after an orderly close. */
export interface CloseMessage {
	readonly kind: "close";
	readonly code: string;
	readonly reason: string;
	/** How many CALL frames the sender has read, modulo 2^32. It is absent if it does not say. */
	readonly callsRead?: number | undefined;
}

/** Keeps the last frame of a link below the smallest `maxFrame` that a handshake accepts. */
const cut = (text: string): string => text.slice(0, 1_000);

const MAX_PORT = 65_535;

const CONTROL_RULES: FieldRules = {
	1: { max: 1, fields: { 1: functionsRule, 2: scalar } },
	2: stateRule,
	3: { max: 1, fields: { 1: { max: 1 } } },
	4: { max: 1, fields: { 1: { max: 1 }, 2: { max: 1 }, 3: { max: 1 } } },
	5: { max: 1, fields: { 1: { max: 1 } } },
	6: nodeRule,
	7: manageRule,
	8: { max: 1, fields: { 1: { max: 1 }, 2: { max: 1 }, 3: { max: 1 } } },
	9: { max: 1, fields: { 1: { max: 1 }, 2: { max: 1 } } },
	10: { max: 1, fields: { 1: { max: 1 }, 2: entriesRule, 3: { max: 1_000, packed: true } } },
	11: { max: 1, fields: { 1: { max: 1 }, 2: { max: 1 } } },
	12: { max: 1, fields: { 1: { max: 1 } } },
	18: { max: 1, fields: { 1: memberRule, 2: { max: 1 } } },
};

export function encodeControl(message: ControlMessage | CloseMessage): Uint8Array {
	return wire.Control.encode({ message: toWire(message) }).finish();
}

function toWire(message: ControlMessage | CloseMessage): wire.Control["message"] {
	switch (message.kind) {
		case "functions":
			return { $case: "functions", value: { functions: fromFunctions(message.functions), first: message.first } };
		case "state":
			return { $case: "state", value: fromState(message.state) };
		case "beat":
			return { $case: "beat", value: { port: message.port } };
		case "goodbye":
			return { $case: "goodbye", value: { reason: message.reason } };
		case "close":
			return { $case: "close", value: { ...message, code: message.code.slice(0, 100), reason: cut(message.reason) } };
		case "description":
			return { $case: "description", value: fromNode(message.node) };
		case "manage":
			return { $case: "manage", value: fromChange(message.change) };
		case "explain":
			return { $case: "explain", value: message };
		case "explained":
			return { $case: "explained", value: message };
		case "reserve": {
			const { id, amounts, gpus } = message;
			return { $case: "reserve", value: { id, amounts: new Map(Object.entries(amounts)), gpus: [...gpus] } };
		}
		case "reserved":
			return { $case: "reserved", value: { id: message.id, reason: cut(message.reason) } };
		case "release":
			return { $case: "release", value: { id: message.id } };
		case "members":
			return { $case: "members", value: { members: message.members.map(fromMember), digest: message.digest } };
	}
}

/** The result is undefined for a kind of a later version, which must be skipped. @throws SKEIN_LINK_FRAME */
export function decodeControl(payload: Uint8Array): ControlMessage | CloseMessage | undefined {
	try {
		countFields(payload, CONTROL_RULES);
		return fromWire(wire.Control.decode(payload).message);
	} catch (cause) {
		const problem = errorMessage(cause);
		throw new SkeinError("SKEIN_LINK_FRAME", `the peer sent a malformed control message: ${problem}`, { cause });
	}
}

function fromWire(message: wire.Control["message"]): ControlMessage | CloseMessage | undefined {
	switch (message?.$case) {
		case "functions": {
			const { functions, first } = message.value;
			return { kind: "functions", functions: toFunctions(functions), ...(first !== undefined && { first }) };
		}
		case "state":
			return { kind: "state", state: toState(message.value) };
		case "beat":
			if (message.value.port < 1 || message.value.port > MAX_PORT)
				throw new Error("the heartbeat port must be from 1 to 65535");
			return { kind: "beat", port: message.value.port };
		case "goodbye":
			return { kind: "goodbye", reason: cut(message.value.reason) };
		case "close": {
			const { code, reason, callsRead } = message.value;
			return { kind: "close", code: cut(code), reason: cut(reason), ...(callsRead !== undefined && { callsRead }) };
		}
		case "description":
			return { kind: "description", node: toNode(message.value) };
		case "manage":
			return { kind: "manage", change: toChange(message.value) };
		case "explain":
			return { kind: "explain", ...message.value, task: cut(message.value.task) };
		case "explained": {
			const { request, text } = message.value;
			return { kind: "explained", request, text: text.length > MAX_EXPLANATION ? "" : text };
		}
		case "reserve": {
			const { id, amounts, gpus } = message.value;
			return { kind: "reserve", id, amounts: toRecord(amounts, "amounts of a reservation", checkAmount), gpus };
		}
		case "reserved":
			return { kind: "reserved", id: message.value.id, reason: cut(message.value.reason) };
		case "release":
			return { kind: "release", id: message.value.id };
		case "members": {
			const { members, digest } = message.value;
			return { kind: "members", members: members.map(toMember), ...(digest !== undefined && { digest }) };
		}
		default:
			return undefined;
	}
}

const STATUSES: Readonly<Record<MemberStatus, wire.MemberStatus>> = {
	alive: wire.MemberStatus.MEMBER_STATUS_ALIVE,
	suspect: wire.MemberStatus.MEMBER_STATUS_SUSPECT,
	dead: wire.MemberStatus.MEMBER_STATUS_DEAD,
	left: wire.MemberStatus.MEMBER_STATUS_LEFT,
};

const fromMember = ({ status, incarnation, node, functions, from, ...fields }: MemberUpdate): wire.Member => ({
	...fields,
	status: status === undefined ? wire.MemberStatus.MEMBER_STATUS_UNSPECIFIED : STATUSES[status],
	incarnation: incarnation ?? 0,
	node: node && fromNode(node),
	functions: functions ?? "",
	from: from ?? "",
});

function toMember({ status, incarnation, node, functions, from, ...fields }: wire.Member): MemberUpdate {
	const known = (Object.keys(STATUSES) as MemberStatus[]).find((name) => STATUSES[name] === status);
	return {
		instance: checkName(fields.instance, "the instance of a member"),
		name: checkName(fields.name, "the name of a member"),
		address: checkName(fields.address, "the address of a member"),
		...(known === undefined ? {} : { status: known }),
		...(incarnation === 0 ? {} : { incarnation }),
		...(node === undefined ? {} : { node: toNode(node) }),
		...(functions === "" ? {} : { functions: checkName(functions, "the functions of a member") }),
		...(from === "" ? {} : { from: checkName(from, "who suspects a member") }),
	};
}

const ANY = wire.TaintEffect.TAINT_EFFECT_UNSPECIFIED;

const fromChange = (change: NodeChange): wire.Manage => ({
	addTaints: change.addTaints.map(fromTaint),
	removeTaints: change.removeTaints.map(({ key, effect }) =>
		effect === undefined ? { key, value: undefined, effect: ANY } : fromTaint({ key, effect }),
	),
	setLabels: new Map(Object.entries(change.setLabels)),
	removeLabels: [...change.removeLabels],
});

const toChange = (change: wire.Manage): NodeChange => ({
	addTaints: change.addTaints.map(toTaint),
	removeTaints: change.removeTaints.map((taint) =>
		taint.effect === ANY ? { key: checkName(taint.key, "the key of a taint") } : toTaint(taint),
	),
	setLabels: toRecord(change.setLabels, "labels", (value) => value),
	removeLabels: change.removeLabels.map((key) => checkName(key, "a label")),
});

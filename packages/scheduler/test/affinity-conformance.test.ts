// Tests that node selectors, node affinity and resource requests mean what they mean in Kubernetes.
import type { Labels, NodeRequirement, NodeSelectorTerm, PlacementRequest, PreferredTerm } from "@skein/kernel";
import {
	createScheduler,
	type EnforcedSelection,
	matchesLabels,
	matchesNode,
	parseSelector,
	validateRequirement,
} from "@skein/scheduler";
import { describe, expect, it } from "vitest";
import { compilePreference } from "../src/affinity.js";
import { deepFreeze, node, view } from "./nodes.js";

type Operator = NodeRequirement["operator"];

const label = (key: string, operator: Operator, ...values: string[]): NodeRequirement => ({ key, operator, values });
const name = (operator: Operator, ...values: string[]): NodeRequirement => label("metadata.name", operator, ...values);
const allOf = (...expressions: NodeRequirement[]): NodeSelectorTerm => ({ expressions });
const anyOf = (...terms: NodeSelectorTerm[]) => ({ terms });
const fieldOf = (problem: string): string | undefined => problem.split(":")[0];

const HERON = {
	name: "heron",
	labels: { region: "north", disk: "nvme", cores: "48", rack: "007", altitude: "-12", kernel: "6.8", spare: "" },
};
const NORTH = label("region", "In", "north");
const SOUTH = label("region", "In", "south");
const NVME = label("disk", "In", "nvme");

describe("a requirement on a label", () => {
	it.each<[string, NodeRequirement, boolean]>([
		["In matches any of its values", label("region", "In", "west", "north"), true],
		["In does not match another value", label("region", "In", "west", "east"), false],
		["In does not match the start of a value", label("region", "In", "nor"), false],
		["In does not match a missing label", label("owner", "In", "north", ""), false],
		["In matches an empty value", label("spare", "In", ""), true],
		["In compares numbers as strings", label("rack", "In", "7"), false],
		["In minds the case of the key", label("Region", "In", "north"), false],
		["In minds the case of the value", label("region", "In", "North"), false],
		["NotIn matches another value", label("disk", "NotIn", "tape", "nvm"), true],
		["NotIn does not match any of its values", label("disk", "NotIn", "tape", "nvme"), false],
		["NotIn matches a missing label", label("owner", "NotIn", "ops"), true],
		["NotIn matches an empty value that it does not list", label("spare", "NotIn", "yes"), true],
		["Exists matches a label with a value", label("disk", "Exists"), true],
		["Exists matches a label with an empty value", label("spare", "Exists"), true],
		["Exists does not match a missing label", label("owner", "Exists"), false],
		["DoesNotExist matches a missing label", label("owner", "DoesNotExist"), true],
		["DoesNotExist does not match a label that is there", label("spare", "DoesNotExist"), false],
		["DoesNotExist minds the case of the key", label("DISK", "DoesNotExist"), true],
		["Gt matches a greater number, although its string sorts first", label("cores", "Gt", "9"), true],
		["Gt does not match an equal number", label("cores", "Gt", "48"), false],
		["Gt does not match a smaller number", label("cores", "Gt", "100"), false],
		["Gt reads the sign of a label", label("altitude", "Gt", "3"), false],
		["Gt allows leading zeros in its bound", label("cores", "Gt", "0047"), true],
		["Gt allows leading zeros in a label", label("rack", "Gt", "6"), true],
		["Gt does not match a word", label("region", "Gt", "0"), false],
		["Gt does not match a missing label", label("owner", "Gt", "0"), false],
		["Lt matches a smaller number", label("cores", "Lt", "100"), true],
		["Lt matches a negative number", label("altitude", "Lt", "0"), true],
		["Lt does not match an equal number", label("rack", "Lt", "7"), false],
		["Lt does not match a greater number", label("cores", "Lt", "9"), false],
		["Lt does not match a fraction", label("kernel", "Lt", "10"), false],
		["Lt does not take an empty value for zero", label("spare", "Lt", "10"), false],
		["Lt does not take a missing label for zero", label("owner", "Lt", "10"), false],
	])("%s", (_, requirement, matches) => {
		expect(validateRequirement(requirement)).toEqual([]);
		expect(matchesNode(HERON, { required: anyOf(allOf(requirement)) })).toBe(matches);
	});

	it("compares only numbers that fit into 64 bits with a sign", () => {
		const isPositive = (serial: bigint): boolean =>
			matchesLabels({ serial: String(serial) }, [label("serial", "Gt", "0")]);
		expect([2n ** 63n - 1n, 2n ** 63n].map(isPositive)).toEqual([true, false]);
	});

	it("needs no list of values for Exists and DoesNotExist", () => {
		expect(validateRequirement({ key: "disk", operator: "Exists" })).toEqual([]);
		// YAML gives null for a key without a value.
		expect(validateRequirement({ key: "disk", operator: "DoesNotExist", values: null as never })).toEqual([]);
	});
});

describe("an invalid requirement is reported, and matches no node", () => {
	it.each<[string, NodeRequirement, string]>([
		["In needs a value", label("spare", "In"), "values"],
		["NotIn needs a value", label("disk", "NotIn"), "values"],
		["Exists takes no value", label("disk", "Exists", "nvme"), "values"],
		["DoesNotExist takes no value", label("owner", "DoesNotExist", "ops"), "values"],
		["Gt needs a bound", label("cores", "Gt"), "values"],
		["Gt takes only one bound", label("cores", "Gt", "8", "16"), "values"],
		["Lt needs an integer", label("cores", "Lt", "many"), "values"],
		["a bound cannot be negative, because it must be a label value", label("cores", "Gt", "-1"), "values[0]"],
		["the operator must be a known one", label("disk", "Like" as Operator, "nvme"), "operator"],
		["a key cannot contain a space", label("power supply", "DoesNotExist"), "key"],
	])("%s", (_, requirement, field) => {
		expect(validateRequirement(requirement).map(fieldOf)).toEqual([field]);
		expect(matchesNode(HERON, { required: anyOf(allOf(requirement)) })).toBe(false);
	});
});

describe("required terms", () => {
	const broken = label("power supply", "DoesNotExist");

	it.each<[string, readonly NodeSelectorTerm[] | null, boolean]>([
		["a term matches if all its expressions do", [allOf(NORTH, NVME, label("disk", "Exists"))], true],
		["a term fails if its first expression does", [allOf(SOUTH, NVME)], false],
		["a term fails if its last expression does", [allOf(NVME, SOUTH)], false],
		["the first term is enough", [allOf(NORTH), allOf(SOUTH)], true],
		["the last term is enough", [allOf(SOUTH), allOf(NORTH)], true],
		["an empty list matches nothing", [], false],
		["null matches nothing", null, false],
		["an empty term matches nothing", [{}, { expressions: [], fields: [] }], false],
		["an invalid expression spoils its term", [allOf(NORTH, broken)], false],
		["an invalid term does not spoil the others", [allOf(broken), allOf(NORTH)], true],
		["a field with In matches the node of that name", [{ fields: [name("In", "heron")] }], true],
		["a field with In matches no other node", [{ fields: [name("In", "egret")] }], false],
		["a field with NotIn excludes the node of that name", [{ fields: [name("NotIn", "heron")] }], false],
		["a field with NotIn matches other nodes", [{ fields: [name("NotIn", "egret")] }], true],
		["a field with two names is invalid", [{ fields: [name("In", "heron", "egret")] }], false],
		["a field is invalid with any other operator", [{ fields: [name("Gt", "1")] }], false],
		["a field is invalid with any other key", [{ fields: [label("metadata.uid", "In", "heron")] }], false],
		["a name is not split at commas", [{ fields: [name("In", "heron,egret")] }], false],
		["no node has two names", [{ fields: [name("In", "heron"), name("In", "egret")] }], false],
		["an expression does not see the name", [allOf(name("In", "heron"))], false],
		["fields do not make up for expressions", [{ expressions: [SOUTH], fields: [name("In", "heron")] }], false],
		["expressions do not make up for fields", [{ expressions: [NORTH], fields: [name("In", "egret")] }], false],
		["a term about the name makes up for one about labels", [allOf(SOUTH), { fields: [name("In", "heron")] }], true],
		["a term about labels makes up for one about the name", [{ fields: [name("In", "egret")] }, allOf(NORTH)], true],
	])("%s", (_, terms, matches) => {
		expect(matchesNode(HERON, { required: { terms } })).toBe(matches);
	});

	it("are not changed by matching", () => {
		const terms = anyOf(
			{ fields: [name("In", "stork", "egret")] },
			allOf(label("region", "In", "west", "north", "east")),
		);
		// A write to a frozen object throws.
		expect(matchesNode(deepFreeze(structuredClone(HERON)), deepFreeze({ required: terms }))).toBe(true);
	});
});

describe("a selection", () => {
	const [north, south] = [anyOf(allOf(NORTH)), anyOf(allOf(SOUTH))];

	it.each<[string, EnforcedSelection | null, boolean]>([
		["null allows every node", null, true],
		["nodeSelector ignores further labels", { nodeSelector: { disk: "nvme", cores: "48" } }, true],
		["nodeSelector needs each of its labels", { nodeSelector: { disk: "nvme", owner: "ops" } }, false],
		["it matches if all parts do", { nodeSelector: { disk: "nvme" }, required: north, added: north }, true],
		["it fails if only nodeSelector does", { nodeSelector: { disk: "nvm" }, required: north, added: north }, false],
		["it fails if only its own terms do", { nodeSelector: { disk: "nvme" }, required: south, added: north }, false],
		["it fails if only the added terms do", { nodeSelector: { disk: "nvme" }, required: north, added: south }, false],
	])("%s", (_, selection, matches) => {
		expect(matchesNode(HERON, selection)).toBe(matches);
	});
});

describe("a request with invalid terms is refused with the path of each invalid field", () => {
	const terms: NodeSelectorTerm[] = [
		allOf(NORTH, label("power supply", "Exists")),
		{ fields: [name("NotIn", "egret"), name("In", "heron", "stork")] },
		allOf(NVME),
	];

	it.each<[string, PlacementRequest]>([
		["required.terms", { required: { terms } }],
		["preferred", { preferred: terms.map((term) => ({ ...term, weight: 10 })) }],
	])("in %s", (path, request) => {
		const problems = [`${path}[0].expressions[1].key: `, `${path}[1].fields[1].values: `];
		expect(() => createScheduler().place(request, view())).toThrow(
			expect.objectContaining({
				code: "SKEIN_SCHEDULER_INVALID",
				details: expect.objectContaining({ problems: problems.map((start) => expect.stringContaining(start)) }),
			}),
		);
	});
});

describe("a selector string", () => {
	it.each<[string, string, boolean]>([
		["an empty one matches every node", "", true],
		["an equation matches its value", "disk=nvme", true],
		["an equation does not match the value of another label", "disk=north", false],
		["an equation does not match a missing label", "owner=ops", false],
		["a key alone matches if the label is there", "kernel", true],
		["a key alone does not match a missing label", "owner", false],
		["a value may be empty before a comma", "spare=,disk", true],
		["a value may be empty before spaces at the end", "disk, spare=  ", true],
		["two comparisons give a range", "cores>32,cores<64", true],
		["each requirement must be met", "cores>32,cores<40", false],
		["a list that starts with a comma has the empty value", "spare in (,yes)", true],
	])("%s", (_, text, matches) => {
		expect(matchesLabels(HERON.labels, text)).toBe(matches);
		expect(matchesLabels(HERON.labels, parseSelector(text))).toBe(matches);
	});

	it.each([
		["a negated key takes no value", "!disk=tape"],
		["a comma must be followed by a requirement", "region notin (west),"],
		["a list needs an operator", "region (north)"],
	])("%s", (_, text) => {
		expect(() => parseSelector(text)).toThrow(/is not a label selector/);
	});
});

describe("preferred terms", () => {
	const prefer = (weight: number, requirement: NodeRequirement): PreferredTerm => ({ weight, ...allOf(requirement) });

	function scoresOf(labels: Record<string, Labels>, preferred: PreferredTerm[], added: PreferredTerm[] = []) {
		const scheduler = createScheduler({ affinity: { preferred: added }, weights: { load: 0, softTaints: 0 } });
		const nodes = Object.entries(labels).map(([name, labels]) => node(name, { labels }));
		return scheduler.place({ preferred }, view(...nodes)).explain().scores;
	}

	it("give a node the sum of the weights of those that it matches", () => {
		const terms = [prefer(30, NORTH), prefer(50, SOUTH), { weight: 4, fields: [name("In", "heron")] }];
		expect(compilePreference(terms)(HERON)).toBe(34);
	});

	it("add nothing if they are empty, invalid or of weight 0", () => {
		const terms = [{ weight: 20 }, prefer(9, label("disk", "NotIn")), prefer(0, NORTH), prefer(1, NVME)];
		expect(compilePreference(terms)(HERON)).toBe(1);
	});

	const labels = {
		heron: { region: "north", disk: "nvme" },
		egret: { region: "north" },
		stork: { disk: "nvme" },
		crane: { region: "west" },
	};

	it("score 100 on the best node, and in proportion on the others", () => {
		const scores = scoresOf(labels, [prefer(6, NORTH), prefer(18, NVME), prefer(70, SOUTH)]);
		expect(scores).toEqual({ heron: 100, egret: 25, stork: 75, crane: 0 });
	});

	it("of an administrator count together with those of the call", () => {
		const scores = scoresOf(labels, [prefer(45, NORTH)], [prefer(5, NVME)]);
		expect(scores).toEqual({ heron: 100, egret: 90, stork: 10, crane: 0 });
	});

	it("score 0 everywhere if no node matches", () => {
		expect(scoresOf(labels, [prefer(70, SOUTH)])).toEqual({ heron: 0, egret: 0, stork: 0, crane: 0 });
	});
});

describe("resources", () => {
	const SEATS = "licences.test/seats";
	const capacity = { cpu: 4, memory: 8000, [SEATS]: 6 };
	const free = { cpu: 0.25, memory: 500, [SEATS]: 2 };

	it.each<[string, Record<string, number>, string[]]>([
		["a call may take all that is free", free, []],
		["a call need not ask for cores or memory", { [SEATS]: 1 }, []],
		["a thousandth of a core too much is refused", { ...free, cpu: 0.251 }, ["cpu"]],
		["a byte too much is refused", { ...free, memory: 501 }, ["memory"]],
		["a custom resource that other calls hold is refused", { ...free, [SEATS]: 3 }, [SEATS]],
		["more than the node has in all is refused", { ...free, [SEATS]: 7 }, [SEATS]],
		["a resource that the node does not have is refused", { tapes: 1 }, ["tapes"]],
		["a refusal names each resource that is short", { cpu: 1, memory: 600, [SEATS]: 1 }, ["cpu", "memory"]],
	])("%s", (_, resources, short) => {
		const placement = createScheduler().place({ resources }, view(node("heron", { capacity, free })));
		expect(placement.ok).toBe(short.length === 0);
		expect((placement.explain().rejections.heron ?? []).map(({ message }) => fieldOf(message))).toEqual(short);
	});

	it("with a domain in their name come in whole units, however the amount is written", () => {
		const place = (amount: string) =>
			createScheduler().place({ resources: { [SEATS]: amount } }, view(node("heron", { capacity, free })));
		expect(place("2000m").ok).toBe(true);
		expect(() => place("1500m")).toThrow(/resources\.licences\.test\/seats.*must be a whole number/);
	});
});

// Tests that taints and tolerations mean what they mean in Kubernetes.
import type { Taint, TaintEffect, Toleration } from "@skein/kernel";
import {
	coversToleration,
	createScheduler,
	evictionDelay,
	formatTaint,
	mergeTolerations,
	parseTaint,
	sameTaint,
	tolerates,
	validateToleration,
} from "@skein/scheduler";
import { describe, expect, it } from "vitest";
import { node, view } from "./nodes.js";

const EFFECTS: readonly TaintEffect[] = ["NoSchedule", "PreferNoSchedule", "NoExecute"];
const ANY: Toleration = { operator: "Exists" };

const exists = (key: string, more?: Toleration): Toleration => ({ key, operator: "Exists", ...more });
const equal = (key: string, value: string, more?: Toleration): Toleration => ({
	key,
	operator: "Equal",
	value,
	...more,
});
const forSeconds = (key: string, tolerationSeconds: number): Toleration =>
	exists(key, { effect: "NoExecute", tolerationSeconds });

describe("a toleration", () => {
	const team: Taint = { key: "team", value: "video", effect: "NoSchedule" };
	const spot: Taint = { key: "spot", effect: "NoSchedule" };

	it.each<[string, Toleration, Taint, boolean]>([
		["Equal tolerates the same key and value", equal("team", "video"), team, true],
		["Equal does not tolerate another value", equal("team", "audio"), team, false],
		["Equal does not tolerate another key", equal("owner", "video"), team, false],
		["Equal with a value does not tolerate a taint without one", equal("spot", "yes"), spot, false],
		["Equal without a value does not tolerate a taint with one", { key: "team", operator: "Equal" }, team, false],
		["Equal takes a missing value for an empty one", equal("spot", ""), spot, true],
		["one without an operator tolerates the same value", { key: "team", value: "video" }, team, true],
		["one without an operator does not tolerate another value", { key: "team", value: "audio" }, team, false],
		["Exists tolerates any value", exists("team"), team, true],
		["Exists tolerates a taint without a value", exists("spot"), spot, true],
		["Exists ignores a value of its own", exists("team", { value: "audio" }), team, true],
		["Exists does not tolerate another key", exists("spot"), team, false],
		["the case of the key matters", exists("Team"), team, false],
		["Exists without a key tolerates any key", ANY, team, true],
		["Equal without a key still compares the value", { operator: "Equal", value: "audio" }, team, false],
		["an empty one tolerates a taint without a value", {}, spot, true],
		["the case of the operator matters", { key: "team", operator: "EXISTS" as "Exists" }, team, false],
		["an unknown operator tolerates nothing", equal("team", "video", { operator: "In" as "Equal" }), team, false],
	])("%s", (_, toleration, taint, tolerated) => {
		expect(tolerates(taint, [toleration])).toBe(tolerated);
		expect(tolerates(taint, [toleration], { comparisonOperators: true })).toBe(tolerated);
	});

	const effectsOf = (toleration: Toleration): TaintEffect[] =>
		EFFECTS.filter((effect) => tolerates({ ...team, effect }, [toleration]));

	it.each(EFFECTS)("with the effect %s tolerates no other effect", (effect) => {
		for (const one of [ANY, exists("team"), equal("team", "video")]) {
			expect(effectsOf({ ...one, effect })).toEqual([effect]);
		}
	});

	it("without an effect tolerates every effect", () => {
		for (const one of [ANY, exists("team"), equal("team", "video")]) expect(effectsOf(one)).toEqual(EFFECTS);
	});

	it("with a time limit tolerates its taint", () => {
		expect(effectsOf(forSeconds("team", 45))).toEqual(["NoExecute"]);
	});

	it("is enough, whatever the others in the list are", () => {
		const others = [exists("spot"), exists("team", { effect: "NoExecute" }), equal("team", "audio")];
		expect(tolerates(team, others)).toBe(false);
		expect(tolerates(team, [...others, exists("team")])).toBe(true);
		expect(tolerates(team, [])).toBe(false);
	});
});

describe("Gt and Lt compare the value of the taint with that of the toleration, if they are turned on", () => {
	const [MIN, MAX] = [-(2n ** 63n), 2n ** 63n - 1n];

	it.each<[string, string | bigint, "Gt" | "Lt", string | bigint, boolean]>([
		["Gt tolerates a greater value", "12", "Gt", "8", true],
		["Gt does not tolerate an equal value", "8", "Gt", "8", false],
		["Gt does not tolerate a smaller value", "8", "Gt", "12", false],
		["Lt tolerates a smaller value", "8", "Lt", "12", true],
		["Lt does not tolerate an equal value", "8", "Lt", "8", false],
		["Lt does not tolerate a greater value", "12", "Lt", "8", false],
		["zero is a bound like any other", "3", "Gt", "0", true],
		["Gt orders negative numbers", "-3", "Gt", "-20", true],
		["Lt orders negative numbers", "-3", "Lt", "-20", false],
		["the greatest integer of 64 bits is compared exactly", MAX, "Gt", MAX - 1n, true],
		["the least integer of 64 bits is compared exactly", MIN, "Lt", MIN + 1n, true],
		["a value above 64 bits is not a number", MAX + 1n, "Gt", "8", false],
		["a value below 64 bits is not a number", MIN - 1n, "Lt", "8", false],
		["a value with a leading zero is not a number", "012", "Gt", "8", false],
		["a bound with a leading zero is not a number", "12", "Gt", "08", false],
		["a value with a plus is not a number", "+12", "Gt", "8", false],
		["a value with a space is not a number", " 3", "Lt", "8", false],
		["an empty value is not zero", "", "Lt", "8", false],
		["a word is not a value", "gold", "Gt", "-1", false],
		["a word is not a bound", "12", "Gt", "gold", false],
		["a fraction is not a bound", "12", "Gt", "8.25", false],
	])("%s", (_, value, operator, bound, tolerated) => {
		const taint: Taint = { key: "tier", value: String(value), effect: "NoSchedule" };
		const tolerations = [{ key: "tier", operator, value: String(bound) }];
		expect(tolerates(taint, tolerations, { comparisonOperators: true })).toBe(tolerated);
		expect(tolerates(taint, tolerations, { comparisonOperators: false })).toBe(false);
		expect(tolerates(taint, tolerations)).toBe(false);
	});
});

describe("a node with taints", () => {
	const takes = (taints: string[], tolerations: Toleration[]): boolean =>
		createScheduler().place({ tolerations }, view(node("heron", { taints: taints.map(parseTaint) }))).ok;

	it("takes a call only if it tolerates each NoSchedule and NoExecute taint", () => {
		const taints = ["team=video:NoSchedule", "repair:NoExecute"];
		expect(takes(taints, [exists("team")])).toBe(false);
		expect(takes(taints, [exists("repair")])).toBe(false);
		expect(takes(taints, [exists("repair"), exists("team")])).toBe(true);
	});

	it("takes a call that does not tolerate a PreferNoSchedule taint", () => {
		expect(takes(["spot:PreferNoSchedule"], [])).toBe(true);
	});
});

describe("PreferNoSchedule taints", () => {
	const avoid = (...names: string[]): Taint[] => names.map((name) => parseTaint(`${name}:PreferNoSchedule`));
	const nodes = view(
		node("heron"),
		node("egret", { taints: avoid("tier=3") }),
		node("stork", { taints: avoid("tier=1", "spot") }),
		node("crane", { taints: avoid("tier=1", "spot", "noisy", "old") }),
	);

	it.each<[string, Toleration[], number[]]>([
		["lower the score in proportion to their number, down to 0", [], [100, 75, 50, 0]],
		["count only if they are not tolerated", [exists("tier"), exists("old")], [100, 100, 50, 0]],
		["leave every node 100 if all are tolerated", [{ ...ANY, effect: "PreferNoSchedule" }], [100, 100, 100, 100]],
		["count in spite of a toleration of another effect", [{ ...ANY, effect: "NoSchedule" }], [100, 75, 50, 0]],
		["can be tolerated by a comparison", [{ key: "tier", operator: "Gt", value: "2" }], [100, 100, 50, 0]],
	])("%s", (_, tolerations, [heron, egret, stork, crane]) => {
		const scheduler = createScheduler({ comparisonOperators: true, weights: { load: 0 } });
		expect(scheduler.place({ tolerations }, nodes).explain().scores).toEqual({ heron, egret, stork, crane });
	});
});

describe("validation of a toleration", () => {
	it.each<[string, Toleration, string[]]>([
		["allows Exists with only a key", exists("spot"), []],
		["allows a time limit of zero", forSeconds("repair", 0), []],
		["allows Gt with an integer", { key: "tier", operator: "Gt", value: "2" }, []],
		["refuses Equal without a key", { operator: "Equal", value: "video" }, ["operator"]],
		["refuses a key with a space", exists("power supply"), ["key"]],
		["refuses Gt with a word", { key: "tier", operator: "Gt", value: "gold" }, ["value"]],
		["refuses a time limit without an effect", exists("spot", { tolerationSeconds: 45 }), ["effect"]],
		[
			"refuses a time limit for PreferNoSchedule",
			{ ...forSeconds("spot", 45), effect: "PreferNoSchedule" },
			["effect"],
		],
	])("%s", (_, toleration, fields) => {
		expect(validateToleration(toleration).map((problem) => problem.split(":")[0])).toEqual(fields);
	});
});

describe("a taint", () => {
	it.each<[string, Taint]>([
		["team=video:NoSchedule", { key: "team", value: "video", effect: "NoSchedule" }],
		["tier=3:PreferNoSchedule", { key: "tier", value: "3", effect: "PreferNoSchedule" }],
		["ops.test/repair:NoExecute", { key: "ops.test/repair", effect: "NoExecute" }],
	])("is read from and written as %s", (text, taint) => {
		expect(parseTaint(text)).toStrictEqual(taint);
		expect(formatTaint(taint)).toBe(text);
	});

	it("is identified by its key and effect, and not by its value", () => {
		const others = ["team=audio:NoSchedule", "team=video:NoExecute", "owner=video:NoSchedule"].map(parseTaint);
		expect(others.map((other) => sameTaint(parseTaint("team=video:NoSchedule"), other))).toEqual([true, false, false]);
	});
});

describe("one toleration covers another", () => {
	const video = equal("team", "video");
	const scheduling = (toleration: Toleration): Toleration => ({ ...toleration, effect: "NoSchedule" });
	const executing = (toleration: Toleration): Toleration => ({ ...toleration, effect: "NoExecute" });

	it.each<[string, Toleration, Toleration]>([
		["any key covers one key", ANY, exists("team")],
		["any key covers one value", scheduling(ANY), scheduling(video)],
		["any value covers one value", exists("team"), video],
		["any effect covers one effect", ANY, scheduling(ANY)],
		["any effect covers one effect of the same value", video, scheduling(video)],
		["any effect covers a time limit", exists("repair"), forSeconds("repair", 45)],
		["no time limit covers a time limit", executing(exists("repair")), forSeconds("repair", 45)],
		["a longer time covers a shorter one", forSeconds("repair", 46), forSeconds("repair", 45)],
		["any time covers zero", forSeconds("repair", 1), forSeconds("repair", 0)],
		["any value covers one value for as long", forSeconds("team", 45), { ...forSeconds("team", 45), ...video }],
	])("%s, and not the other way round", (_, broader, narrower) => {
		expect([coversToleration(broader, narrower), coversToleration(narrower, broader)]).toEqual([true, false]);
	});

	it.each<[string, Toleration, Toleration]>([
		["keys", exists("team"), exists("spot")],
		["values", video, equal("team", "audio")],
		["effects", scheduling(ANY), executing(ANY)],
		["operators and keys", exists("spot"), video],
	])("neither covers the other if their %s differ", (_, a, b) => {
		expect([coversToleration(a, b), coversToleration(b, a)]).toEqual([false, false]);
	});

	it("each covers itself", () => {
		const all: Toleration[] = [ANY, video, forSeconds("repair", 45), { key: "tier", operator: "Gt", value: "2" }];
		expect(all.filter((one) => !coversToleration(one, { ...one }))).toEqual([]);
	});
});

describe("merging tolerations", () => {
	it("keeps each once, in the order of first appearance", () => {
		const [spot, video, repair] = [exists("spot"), equal("team", "video"), forSeconds("repair", 45)];
		expect(mergeTolerations([spot, video], structuredClone([repair, video, spot]))).toEqual([spot, video, repair]);
	});

	it("keeps the broader of two that overlap", () => {
		const [short, long, broad] = [forSeconds("repair", 5), forSeconds("repair", 50), exists("repair")];
		expect(mergeTolerations([short, broad], [long, broad])).toEqual([broad]);
		expect(mergeTolerations([short], [long])).toEqual([long]);
	});
});

describe("a running call", () => {
	const repair = ["repair=disk:NoExecute"];
	const both = [...repair, "offline:NoExecute"];

	it.each<[string, string[], Toleration[], number | undefined]>([
		["stays on a node without taints", [], [], undefined],
		["stays in spite of other effects", ["team:NoSchedule", "spot:PreferNoSchedule"], [], undefined],
		["stays if its toleration has no time limit", repair, [exists("repair", { effect: "NoExecute" })], undefined],
		["leaves at once without a toleration", repair, [], 0],
		["leaves after the time of its toleration", repair, [forSeconds("offline", 5), forSeconds("repair", 45)], 45],
		["leaves at once if one of two taints is not tolerated", both, [forSeconds("repair", 45)], 0],
		["leaves after the shortest time", both, [forSeconds("repair", 20), forSeconds("offline", 45)], 20],
		["leaves if only one toleration has a time limit", both, [forSeconds("repair", 45), exists("offline")], 45],
		["leaves at once if a time is negative", both, [forSeconds("repair", 45), forSeconds("offline", -20)], 0],
	])("%s", (_, taints, tolerations, seconds) => {
		expect(evictionDelay(taints.map(parseTaint), tolerations)).toBe(seconds);
	});
});

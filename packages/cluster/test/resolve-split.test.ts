import { resolveSplit, type Split, type SplitMember } from "@skein/cluster";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

type Rules = Omit<Split, "members" | "unreachable">;

const STATUS = { "+": "joining", "-": "leaving", "~": "exiting", "!": "down" } as const;
/** `e` is the oldest member. */
const AGES = "edcbafg";
const ROLES: Readonly<Record<string, readonly string[]>> = { a: ["x"], b: ["x", "y"], c: ["y"], d: ["x"] };

/** `a+` is joining, `a-` is leaving, `a~` is exiting, and `a!` is down. */
const membersOf = (text: string): SplitMember[] =>
	(text.match(/\w\W?/g) ?? []).map((member) => {
		const name = member[0]!;
		const status = STATUS[member[1] as keyof typeof STATUS] ?? "up";
		return { name, status, joined: AGES.indexOf(name) + 1, roles: ROLES[name] ?? [] };
	});

/** Returns the members that the first side treats as gone. */
function decide(here: string, there: string, rules: Rules): string {
	const unreachable = membersOf(there).map(({ name }) => name);
	return resolveSplit({ ...rules, members: membersOf(`${here} ${there}`), unreachable })
		.sort()
		.join("");
}

const pairs = (...all: string[]): [string, string][] => all.map((pair) => [pair[0]!, pair[1]!]);

describe("of a partition", () => {
	const majority: Rules = { strategy: "keep-majority" };
	const quorum: Rules = { strategy: "static-quorum", quorum: 3 };
	const oldest: Rules = { strategy: "keep-oldest" };

	it.each<[what: string, rules: Rules, here: string, there: string, gone: string, goneThere: string]>([
		["the majority goes on", majority, "a c e", "b d", "bd", "bd"],
		["of two halves that with the first name", majority, "a b", "c d", "cd", "cd"],
		["of two members the first", majority, "a", "b", "b", "b"],
		["members without the role do not count", { ...majority, role: "x" }, "a b", "c d e", "cde", "cde"],
		["of two halves with the role that with the first", { ...majority, role: "y" }, "a d e b", "c", "c", "c"],
		["nobody, when nobody has the role", { ...majority, role: "z" }, "c", "e", "ce", "ce"],
		["who joins does not count, and ends with its side", majority, "b d", "a+ c", "ac", "ac"],
		["a side ends that others who join might outnumber", majority, "c d e", "a b f+ g+", "abcdefg", "abfg"],
		["and one that those who leave might weaken", majority, "a- b e+", "c d", "abcde", "cd"],
		["who exits or is down is not counted as gone again", majority, "c d", "a~ b f!", "b", "b"],
		["a quorum goes on", quorum, "a c e", "b d", "bd", "bd"],
		["nobody, when no side has a quorum", quorum, "a b", "c d", "ab", "cd"],
		["nobody, when both sides could have one", quorum, "a b c", "d e f", "abcdef", "abcdef"],
		["who joins is in no quorum, who leaves is", quorum, "a b c-", "d e f+", "def", "def"],
		["who exits is in none", quorum, "a b c~", "d e", "ab", "de"],
		["the side of the oldest goes on", oldest, "a e", "b c d", "bcd", "bcd"],
		["the oldest with the role counts", { ...oldest, role: "y" }, "a e", "b c d", "ae", "ae"],
		["the oldest ends when it is alone", oldest, "e", "a b c d", "e", "e"],
		["unless it shall not", { ...oldest, downIfAlone: false }, "e", "a b c d", "abcd", "abcd"],
		["of two members the oldest goes on", oldest, "b", "a", "a", "a"],
		["a side ends whose oldest may have left", oldest, "a e-", "b c d", "abcde", "bcd"],
		["who joins may keep the oldest company", oldest, "b c d", "a+ e", "abcde", "ae"],
		["all end that are told to", { strategy: "down-all" }, "a b c", "d", "abcd", "abcd"],
	])("%s", (_, rules, here, there, gone, goneThere) => {
		expect(decide(here, there, rules)).toBe(gone);
		expect(decide(there, here, rules)).toBe(goneThere);
	});

	it("the side that got the lease continues", () => {
		expect(decide("a", "b c", { strategy: "lease-majority", leaseHeld: true })).toBe("bc");
		expect(decide("b c", "a", { strategy: "lease-majority", leaseHeld: false })).toBe("bc");
		expect(decide("b c", "a", { strategy: "lease-majority" })).toBe("bc");
	});

	it("nothing is decided while all reach each other", () => {
		for (const strategy of ["keep-majority", "keep-oldest", "down-all", "lease-majority"] as const) {
			expect(decide("a- b+", "", { strategy })).toBe("");
		}
	});

	it("needs a quorum for static-quorum", () => {
		expect(() => decide("a", "b", { strategy: "static-quorum" })).toThrow(
			"needs a quorum that is a whole number of 1 or more, not undefined",
		);
	});
});

describe("members that do not reach each other while others do", () => {
	it.each<[here: string, there: string, indirect: string[], gone: string]>([
		["a b", "", ["ab", "ba"], "ab"],
		["a b c", "", ["ab"], "ab"],
		["a b c d e", "", ["ab", "bc", "ca"], "abc"],
		["a b c d e f g", "", ["bc", "cb", "ef", "fe"], "bcef"],
		["a b d e", "c", ["ab", "ba"], "abc"],
		["a b c", "d e", ["bc", "cb"], "bcde"],
		["d e", "a b c", ["bc", "cb"], "bcde"],
		["a b c", "d e f g", ["bc", "cb"], "abc"],
		["a b c", "d e f g", ["be", "ef", "fb"], "abcef"],
		["d e f g", "a b c", ["be", "ef", "fb"], "abcef"],
	])("end, and the others decide as usual: %s | %s, %j", (here, there, indirect, gone) => {
		expect(decide(here, there, { strategy: "keep-majority", indirect: pairs(...indirect) })).toBe(gone);
	});

	it("end with all others where there is no lease, or no quorum is sure", () => {
		const indirect = pairs("ab");
		expect(decide("a b c", "", { strategy: "lease-majority", leaseHeld: true, indirect })).toBe("ab");
		expect(decide("a b c", "", { strategy: "lease-majority", leaseHeld: false, indirect })).toBe("abc");
		expect(decide("a b c", "", { strategy: "static-quorum", quorum: 1, indirect })).toBe("abc");
		expect(decide("a b c", "", { strategy: "down-all", indirect })).toBe("abc");
	});
});

it("at most one side survives, even if only one has seen which nodes joined and left (S2)", () => {
	const member = fc.record({
		isHere: fc.boolean(),
		status: fc.constantFrom("up", "up", "up", "joining", "leaving"),
		hasChanged: fc.boolean(),
	});
	const rules = fc.constantFrom<Rules>(
		{ strategy: "keep-majority" },
		{ strategy: "keep-oldest", downIfAlone: false },
		{ strategy: "static-quorum", quorum: 3 },
	);
	fc.assert(
		fc.property(fc.array(member, { minLength: 2, maxLength: 5 }), rules, (all, rule) => {
			const view = (knows: boolean): SplitMember[] =>
				all.map(({ status, hasChanged }, index) => {
					const later = status === "joining" ? "up" : status === "leaving" ? "exiting" : status;
					return {
						name: `${status === "joining" ? "z" : ""}${index}`,
						status: (knows && hasChanged ? later : status) as SplitMember["status"], // A joining member is the youngest.
						joined: (status === "joining" ? 100 : 1) * (all.length - index),
						roles: [],
					};
				});
			const goesOn = (side: boolean, members: SplitMember[]): boolean => {
				const own = members.filter((_, index) => all[index]!.isHere === side);
				const unreachable = members.filter((one) => !own.includes(one)).map(({ name }) => name);
				const gone = resolveSplit({ ...rule, members, unreachable });
				return own.some(({ name, status }) => status === "up" && !gone.includes(name));
			};
			fc.pre(new Set(all.map(({ isHere }) => isHere)).size === 2);
			expect(goesOn(true, view(true)) && goesOn(false, view(false))).toBe(false);
		}),
		{ numRuns: 5_000 },
	);
});

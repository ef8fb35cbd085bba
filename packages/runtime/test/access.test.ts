import type { CallClaim } from "@skein/kernel";
import { describe, expect, it } from "vitest";
import type { AccessRule } from "../src/access/access-rule.js";
import { decideAccess, findIdleRules, fits, type Operation } from "../src/access/decide-access.js";
import { LinkAccess } from "../src/access/link-access.js";
import { resolveConfig } from "../src/config/resolve-config.js";
import type { SkeinConfig } from "../src/config/skein-config.js";

const rules: readonly AccessRule[] = [
	{
		identity: "spiffe://acme/web",
		call: ["shop/*", "mail/send"],
		place: { maxPriority: 10, maxGpus: 1, tolerations: ["web*"] },
	},
	{ identity: ["spiffe://acme/node/*", "node-a"], call: "*", use: "*", change: true, read: true },
	{ identity: "*", call: "hello", read: true },
	{ identity: "files", use: ["files", "objects"] },
];

const operations: Readonly<Record<string, Operation>> = {
	"call shop/buy": { verb: "call", what: "shop/buy" },
	"call mail/send": { verb: "call", what: "mail/send" },
	"call mail/read": { verb: "call", what: "mail/read" },
	"call hello": { verb: "call", what: "hello" },
	"use files": { verb: "use", what: "files" },
	"use process": { verb: "use", what: "process" },
	change: { verb: "change" },
	read: { verb: "read" },
	"priority 10": { verb: "call", what: "shop/buy", priority: 10 },
	"priority 11": { verb: "call", what: "shop/buy", priority: 11 },
	"1 gpu": { verb: "call", what: "shop/buy", gpus: 1 },
	"2 gpus": { verb: "call", what: "shop/buy", gpus: 2 },
	"taint web-1": { verb: "call", what: "shop/buy", taints: ["web-1"] },
	"taint ops": { verb: "call", what: "shop/buy", taints: ["web-1", "ops"] },
};

/** Every operation that is not named is refused. */
const allowed: Readonly<Record<string, readonly string[]>> = {
	"spiffe://acme/web": ["call shop/buy", "call mail/send", "call hello", "read", "priority 10", "1 gpu", "taint web-1"],
	"spiffe://acme/node/7": Object.keys(operations),
	"node-a": Object.keys(operations),
	"node-ab": ["call hello", "read"],
	files: ["call hello", "read", "use files"],
	"spiffe://acme/web/x": ["call hello", "read"],
	"": ["call hello", "read"],
};

describe("rules of access", () => {
	it.each(Object.entries(allowed))("let %s do what they say, and nothing else", (identity, expected) => {
		const found = Object.keys(operations).filter((name) => decideAccess(rules, identity, operations[name]!).allowed);
		expect(found).toEqual(Object.keys(operations).filter((name) => expected.includes(name)));
	});

	it("say which of them decides", () => {
		const why = (name: string, identity = "spiffe://acme/web") =>
			decideAccess(rules.slice(0, 1), identity, operations[name]!).why;
		expect([why("call shop/buy"), why("priority 11"), why("call mail/read"), why("read", "other")]).toEqual([
			"access[0] allows it",
			"access[0] allows it up to priority 10, but not with 11",
			'access[0] does not allow it, and no other rule names "spiffe://acme/web"',
			'no rule of `access` names "other"',
		]);
	});

	it("that name a class of actors allow its methods, and no other class", () => {
		const may = (call: string, what: string) =>
			decideAccess([{ identity: "*", call }], "web", { verb: "call", what }).allowed;
		expect([may("a/Room", "a/Room"), may("a/Room", "a/Room#say"), may("a/*", "a/Room#say")]).toEqual([
			true,
			true,
			true,
		]);
		expect([may("a/Room", "a/Roomy#say"), may("a/Room", "b/a/Room#say")]).toEqual([false, false]);
		expect(may("a/Room#say", "a/Room#say")).toBe(true);
	});

	it.each([
		["a*c", "abc", true],
		["a*c", "ac", true],
		["a*a", "a", false],
		["*b*", "abc", true],
		["a*b*c", "a-c-b", false],
		["a.c", "abc", false],
		["", "", true],
		["*ab*ab", "ab", false],
	])("the pattern %j against %j", (pattern, text, expected) => {
		expect(fits(pattern, text)).toBe(expected);
	});
});

describe("what a peer asks over its link", () => {
	const hasParts = (service: string) => service === "files";
	let taints: { key: string; effect: "NoSchedule" }[] = [];
	const accessOf = (identity: string | undefined) =>
		new LinkAccess({ rules, identity, node: () => ({ name: "b", taints }), hasParts });
	const entry = { id: "shop/buy" } as Parameters<LinkAccess["check"]>[0];
	const denied = (claim?: CallClaim, identity: string | undefined = "spiffe://acme/web") => {
		try {
			accessOf(identity).check(entry, claim);
			return "";
		} catch (error) {
			expect(error).toMatchObject({ code: "SKEIN_ACCESS_DENIED", details: { operation: "call shop/buy" } });
			return (error as Error).message;
		}
	};

	it("is refused with its name, the operation and the reason", () => {
		expect(denied()).toBe("");
		expect(denied({ priority: 11 })).toBe(
			'"spiffe://acme/web" may not call shop/buy on node b: access[0] allows it up to priority 10, but not with 11',
		);
		expect(denied({ amounts: { gpu: 2 } })).not.toBe("");
	});

	it("is refused when the peer is unauthenticated, whatever the rules allow to all", () => {
		expect(() => accessOf(undefined).check({ ...entry, id: "hello" }, undefined)).toThrow(/it is not authenticated/);
	});

	it.each(["$skein/explainTask", "$skein/look", "$skein/logs"])(
		"needs `read` for %s, which reveals information about others",
		(id) => {
			const identity = "ops";
			const may = (rule: Omit<AccessRule, "identity">) => () =>
				new LinkAccess({
					rules: [{ identity, ...rule }],
					identity,
					node: () => ({ name: "b", taints }),
					hasParts,
				}).check({ ...entry, id, service: "sight" }, undefined);
			expect(may({ read: true })).not.toThrow();
			expect(may({ call: "*", use: "*", change: true })).toThrow(/"ops" may not inspect other callers' tasks/);
		},
	);

	it("needs `change` to stop the calls of others", () => {
		const identity = "ops";
		const may = (rule: Omit<AccessRule, "identity">) => () =>
			new LinkAccess({ rules: [{ identity, ...rule }], identity, node: () => ({ name: "b", taints }), hasParts }).check(
				{ ...entry, id: "$skein/stopCalls", service: "sight" },
				undefined,
			);
		expect(may({ change: true })).not.toThrow();
		expect(may({ call: "*", use: "*", read: true })).toThrow(/"ops" may not change/);
	});

	it("may be for a part of a service only if the service checks its parts", () => {
		const identity = "ops";
		const rules = [{ identity, use: ["files/logs", "process/*"] }];
		const access = new LinkAccess({ rules, identity, node: () => ({ name: "b", taints }), hasParts });
		access.check({ ...entry, service: "files" }, undefined);
		expect(() => access.check({ ...entry, service: "process" }, undefined)).toThrow(/may not use the service process/);
		access.checkPart("files", "logs");
		expect(() => access.checkPart("files", "data")).toThrow(/may not use files\/data/);
		expect([access.mayUsePart("files", "logs"), access.mayUsePart("files", "logs/x")]).toEqual([true, false]);
	});

	it("for all functions does not cover the tasks of datasets, which open any file", () => {
		const accessWith = (rule: object) =>
			new LinkAccess({
				rules: [{ identity: "ops", ...rule }],
				identity: "ops",
				node: () => ({ name: "b", taints }),
				hasParts,
			});
		const task = { ...entry, id: "skein/data/run" };
		expect(() => accessWith({ call: "*" }).check(task, undefined)).toThrow(/may not use the service data/);
		expect(() => accessWith({ call: "*" }).checkCall(task.id)).toThrow(/may not use the service data/);
		accessWith({ use: "data" }).check(task, undefined);
	});

	it("is checked against the node's current taints", () => {
		const access = accessOf("spiffe://acme/web");
		access.check(entry, undefined);
		taints = [{ key: "skein/unschedulable", effect: "NoSchedule" }];
		access.check(entry, undefined);
		taints = [{ key: "ops", effect: "NoSchedule" }];
		expect(() => access.check(entry, undefined)).toThrow(/on node b/);
		taints = [];
	});

	it("cannot reserve more GPUs than any of its calls may hold", () => {
		const access = accessOf("spiffe://acme/web");
		expect([access.findGpuProblem(1), accessOf("files").findGpuProblem(1)]).toEqual([undefined, undefined]);
		expect(accessOf("nobody-else").may("change")).toBe(false);
	});
});

describe("a configuration with rules", () => {
	const refusal = (config: object): string => {
		try {
			resolveConfig(config as SkeinConfig, "test");
		} catch (error) {
			return (error as Error).message;
		}
		return "";
	};
	const secret = "marker of a secret of this test";
	it.each([
		["nothing by which peers are known", { access: [{ identity: "a" }] }, /used together with certificates/],
		[
			"a secret alone, and names",
			{ secret, access: [{ identity: "web", call: "*" }] },
			/all peers that have the secret share one identity/,
		],
		[
			"a key that does not exist",
			{ secret, access: [{ identity: "*", cal: "*" }] },
			/access\[0\]\.cal.*did you mean "call"/,
		],
		["a rule for nobody", { secret, access: [{ call: "*" }] }, /access\[0\]\.identity must be a name/],
	])("is refused with %s", (_, config, words) => {
		expect(refusal(config)).toMatch(words);
	});

	it("is taken with a secret when they name all, or the one that all are", () => {
		expect(refusal({ secret, access: [{ identity: "*" }, { identity: "secret", call: "a/*" }] })).toBe("");
	});
});

it.each([
	["*", false],
	["files", false],
	["files/*", false],
	["files/data*", false],
	["files/data:*", false],
	["files/logs:write", false],
	["files/data:write", true],
	["files/*:write", true],
])("only a rule that says so allows to write: %s", (use, allowed) => {
	const operation = { verb: "use", what: "files", part: "data", isWrite: true } as const;
	expect(decideAccess([{ identity: "web", use }], "web", operation).allowed).toBe(allowed);
});

describe("a rule that can never match is named", () => {
	const known = {
		services: [{ name: "actors" }, { name: "files", hasParts: true }, { name: "durable" }],
		folders: ["logs"],
		functions: ["shop/buy", "shop/Cart#add"],
	};
	const faultsOf = (rule: Partial<AccessRule>) => findIdleRules([{ identity: "web", read: true, ...rule }], known);

	it.each<[Partial<AccessRule>, string]>([
		[{ read: false }, "access[0] allows nothing: it has none of call, use, change and read"],
		[{ use: "Files" }, 'access[0].use: "Files" matches nothing: there is no such service; did you mean "files"?'],
		[{ use: ["*", "files/log"] }, 'this node serves no such directory; did you mean "logs"?'],
		[{ use: "actors/Cart" }, 'the service actors has no parts, so write "actors"'],
		[{ use: " files" }, "it is empty, or has spaces around it"],
		[{ call: "Shop/*" }, "ids are case-sensitive, and the function is shop/buy"],
		[{ identity: ["node-a", "CN=node-b"] }, "write only the name, without its prefix"],
		[{ identity: "" }, "it is empty, or has spaces around it"],
	])("%j", (rule, fault) => {
		expect(faultsOf(rule)).toEqual([expect.stringContaining(fault)]);
	});

	it("and no other", () => {
		const rule = {
			call: ["shop/*", "shop/Cart", "mail/send", "*"],
			use: ["files/logs", "files/logs:write", "files/*", "act*", "*"],
		};
		expect([...findIdleRules(rules, known).filter((fault) => !fault.includes("objects")), ...faultsOf(rule)]).toEqual(
			[],
		);
	});
});

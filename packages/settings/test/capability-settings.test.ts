import { isSkeinError } from "@skein/kernel";
import { describe, expect, it } from "vitest";
import { type CapabilityConfig, capabilitiesOfRun, resolveCapabilities } from "../src/capability-settings.js";

/** What holds for durable calls if nobody has written anything. */
const durable = {
	server: undefined,
	store: "file:./.skein/durable",
	isChosen: false,
	sync: "normal",
	login: { nkey: "a.nk" },
	keep: 7 * 86_400_000,
	lease: 10_000,
	idle: 60_000,
};
const resolve = (config: CapabilityConfig) => resolveCapabilities(config, "my.json", { nkey: "a.nk" });

/** The message of the error with which the configuration is refused. */
function refusal(config: CapabilityConfig): string {
	try {
		resolve(config);
	} catch (error) {
		expect(isSkeinError(error), String(error)).toBe(true);
		return (error as Error).message;
	}
	return expect.unreachable("nothing was refused");
}

describe("the settings of capabilities", () => {
	it("have only defaults without a configuration, and where an empty string removes what a file has set", () => {
		expect(resolve({})).toEqual({ durable });
		expect(resolve({ actors: { store: "" }, durable: { server: "" }, objects: { folder: "" } })).toEqual({
			durable,
			objects: {},
		});
	});

	it("have parsed strings, defaults, and the login for NATS servers", () => {
		const written = { server: "nats://a:4222", lease: "2s" };
		const settings = resolve({
			durable: written,
			actors: { store: "memory:" },
			objects: { memory: "1Ki" },
			processes: {},
		});
		expect(settings).toEqual({
			durable: { ...durable, server: "nats://a:4222", isChosen: true, lease: 2_000 },
			actors: { store: "memory:", login: { nkey: "a.nk" } },
			objects: { memory: 1_024 },
			processes: { allow: [] },
		});
	});

	it("name what a gateway offers, and refuse an origin that no browser would send", () => {
		const gateway = { expose: "my-app/*", origins: ["https://App.example/"], maxBody: "1Ki", timeout: "2s" };
		expect(resolve({ gateway }).gateway).toEqual({
			expose: ["my-app/*"],
			serve: [],
			actors: {},
			runs: [],
			maxMessage: 2 ** 20,
			maxUnread: 4 * 2 ** 20,
			maxSubscriptions: 100,
			maxConnections: 50_000,
			messagesPerSecond: 1_000,
			strictNumbers: false,
			origins: new Set(["https://app.example"]),
			maxBody: 1_024,
			timeout: 2_000,
			maxCalls: 1_000,
			callsPerSecond: 0,
			keepAnswers: 600_000,
			answerMemory: 64 * 2 ** 20,
		});
		for (const origin of ["app.example", "https://app.example/page", "file:///tmp", "*"])
			expect(refusal({ gateway: { origins: [origin] } })).toMatch(/^my\.json: gateway\.origins/);
	});

	it("are refused with their key if they cannot work", () => {
		expect(refusal({ actors: { store: "redis://a" } })).toMatch(/^my\.json: actors\.store must be "file:"/);
		expect(refusal({ durable: { server: "nats://a:1", lease: 999 } })).toMatch(/^my\.json: durable\.lease must be 1 s/);
		expect(refusal({ durable: { store: "nats://a:1" } })).toMatch(/a NATS server, set durable\.server/);
		expect(refusal({ objects: { disk: "much" } })).toMatch(/^my\.json: objects\.disk: "much" is not an amount/);
	});

	it("allow every program on nodes of `skein run`, which belong to the same user", () => {
		expect(capabilitiesOfRun).toEqual({ processes: { allow: ["*"] } });
	});
});

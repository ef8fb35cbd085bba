// Tests what the testing tools do with the mistakes of a test, and that tests leave the application's data alone.
import { distributed } from "skein";
import { durable, sleep, step } from "skein/durable";
import { createTestCluster, explore, type World } from "skein/testing";
import { expect, it, vi } from "vitest";
import { RUN_VITEST } from "../support/start-node.js";
import { userProject } from "../support/user-project.js";
import { errorOf } from "./shop.js";

const ONCE = { runs: 1, nodes: 1 };

it("a service has the inherited and nested methods of its fake", () => {
	class Account {
		#cents = 0;
		charge(cents: number): number {
			this.#cents += cents;
			return this.#cents;
		}
	}
	class Bank extends Account {
		readonly refunds = { bank: this as Account, create: (cents: number) => this.charge(-cents) };
	}
	return explore(async (world) => {
		const bank = world.service("bank", new Bank());
		expect([await bank.charge(5), await bank.refunds.create(2)]).toEqual([5, 3]);
		expect(world.calls("bank.refunds.create")).toEqual([[2]]);
	}, ONCE);
});

it("unknown options get a warning, and those of `workflows` are refused outside of it", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await explore(() => undefined, { ...ONCE, seeds: 2 } as never);
	await createTestCluster({ node: 1 } as never)[Symbol.asyncDispose]();
	expect(warn.mock.calls.map(([message]) => message)).toEqual([
		expect.stringContaining('explore: unknown option "seeds" is ignored; did you mean "seed"?'),
		expect.stringContaining('createTestCluster: unknown option "node" is ignored; did you mean "nodes"?'),
	]);
	await expect(explore(() => undefined, { ...ONCE, deploy: true } as never)).rejects.toThrow("workflows: { deploy");
});

it("a cluster with an invalid option does not block the next one", async () => {
	expect(() => createTestCluster({ split: { strategy: "none such" } } as never)).toThrow("strategy");
	await createTestCluster({ nodes: 1 })[Symbol.asyncDispose]();
});

let release = 1;
const renamed = distributed({ idempotent: true }, async (): Promise<void> => {
	await step(`v${release}`, () => 1);
	await sleep("10s");
});

it("a run that cannot be replayed fails the test with both steps, unless the deploy is rolled back", async () => {
	const deploying = (releases: number[]) => async (world: World) => {
		release = 1;
		const run = await durable().spawnFn(renamed);
		await world.cluster.advance("5s");
		for (const next of releases) {
			await world.cluster.deploy(() => {
				release = next;
			});
			await world.cluster.advance("40s");
		}
		await run.result();
	};
	const options = { ...ONCE, workflows: { skipTime: true } };
	const { message } = await errorOf(explore(deploying([2]), options));
	expect(message).toMatch(/^a run of renamed cannot continue: .*"v1".*"v2"/);
	await explore(deploying([2, 1]), options);
});

const configOf = (projects: Record<string, object>): string => `import { skein } from "skein/vitest";
delete process.env.SKEIN_TEST_STORES;
export default { test: { projects: Object.entries(${JSON.stringify(projects)}).map(([name, { env, ...options }]) =>
	({ plugins: [skein(options)], test: { name, env, globals: true } })) } };`;

it("a test that times out leaves no simulation behind", async () => {
	using project = userProject({
		"vitest.config.js": configOf({ all: {} }),
		"a.test.js": `import { createTestCluster, explore } from "skein/testing";
let cluster;
afterEach(({ task }) => task.name === "next" && cluster[Symbol.asyncDispose]());
it("cluster", () => (cluster = createTestCluster({ nodes: 1 })).advance("300d"), 100);
it("explore", () => explore(() => new Promise(() => {})), 100);
it("next", () => explore(() => {}, { runs: 2 }));`,
	});
	const { stdout, stderr } = await project.node(...RUN_VITEST, "--no-color");
	expect(stderr).not.toMatch(/already has|Unhandled/);
	expect(stdout).toContain("2 failed | 1 passed");
});

it("tests get stores of their own, or a warning, and use PostgreSQL only if they ask for it", async () => {
	using project = userProject({
		"vitest.config.js": configOf({
			unset: {},
			memory: { stores: "memory", env: { SKEIN_DURABLE_STORE: "file:./.skein/durable" } },
			database: { env: { SKEIN_DURABLE_STORE: "postgres:///app?host=/nonexistent" } },
		}),
		"a.test.js": `import { actor, actorOf, actorState, createRuntime, distributed, spawnFn } from "skein";
import { durable } from "skein/durable";
const pid = distributed({ idempotent: true }, async () => process.pid);
class Counter {
	count = actorState(0);
	async add() { await this.count.update((n) => n + 1); return this.count.value; }
}
actor(Counter);
async function startsEmpty(key) {
	expect(await (await durable({ key }).spawnFn(pid)).result()).toBe(process.pid);
	expect(await actorOf(Counter, key).add()).toBe(1);
}
it("starts", () => spawnFn(pid));
it("default runtime", () => startsEmpty("a"));
it("own runtime", async () => {
	const runtime = await createRuntime();
	await runtime.run(() => startsEmpty("b"));
	await runtime.shutdown();
});`,
	});
	const run = (...args: string[]) => project.node(...RUN_VITEST, "--project", ...args);
	const warnings = /this test uses a persistent workflow store.*persistent actor store/s;
	expect(await run("unset")).toMatchObject({ code: 0, stderr: expect.stringMatching(warnings) });
	expect(await run("memory")).toMatchObject({ code: 0, stderr: expect.not.stringContaining("SkeinWarning") });
	expect(await run("database", "-t", "starts")).toMatchObject({
		code: 1,
		stderr: expect.stringContaining("in PostgreSQL"),
	});
});

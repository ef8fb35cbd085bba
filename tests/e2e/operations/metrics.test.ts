// Tests the metrics of a node with Prometheus. It checks their format, and evaluates typical queries.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort } from "@skein/testkit";
import { actor, actorOf, actorState, createRuntime, currentActor, type Runtime, tell } from "skein";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { add, throwText } from "../fixtures/functions.js";

@actor({ reentrant: ["release"] })
class Meter {
	readonly count = actorState(0);
	#release = (): void => undefined;
	readonly #released = new Promise<void>((resolve) => {
		this.#release = resolve;
	});
	constructor(key: string) {
		if (key === "broken") throw new Error("broken");
	}
	async start(): Promise<void> {
		await this.count.update((count) => count + 1);
		await currentActor<Meter>().remind("ring", 1);
	}
	ring(): void {}
	hold(): Promise<void> {
		return this.#released;
	}
	release(): void {
		this.#release();
	}
}

const PROMETHEUS = "/usr/bin/prometheus";
const folder = mkdtempSync(join(tmpdir(), "skein-metrics-"));
let runtime: Runtime;
let control: string;
beforeAll(async () => {
	runtime = await createRuntime({ control: "127.0.0.1:0", pool: { threads: 1 }, actors: { store: "memory:metrics" } });
	control = new URL(runtime.dashboard).host;
	await Promise.all([
		runtime.spawnFn(add, 1, 2),
		runtime.spawnFn(add, 3, 4),
		runtime.spawnFn(throwText, "no").outcome(),
	]);
});
afterAll(async () => {
	await runtime.shutdown();
	rmSync(folder, { recursive: true, force: true });
});

async function promtool(args: readonly string[], input = ""): Promise<readonly [printed: string, code: number | null]> {
	const check = spawn("promtool", args, { stdio: ["pipe", "pipe", "pipe"] });
	const printed: string[] = [];
	for (const output of [check.stdout, check.stderr]) output.on("data", (piece) => printed.push(String(piece)));
	check.stdin.end(input);
	const [code] = await once(check, "close");
	return [printed.join(""), code];
}

it("finds nothing to complain of in the text", async (context) => {
	if (!existsSync(PROMETHEUS)) context.skip("missing prometheus: apt-get install prometheus");
	const text = await (await fetch(`http://${control}/metrics`)).text();
	expect(await promtool(["check", "metrics"], text)).toEqual(["", 0]);
	expect(text).toMatch(/^skein_build_info\{version="\d+\.\d+\.\d+"\} 1$/m);
	expect(text).toMatch(/^skein_function_run_seconds_count\{function="skein-e2e\/add"\} 2$/m);
});

const grafana = readFileSync(new URL("../../../deploy/grafana.json", import.meta.url), "utf8");
/** The queries of the dashboard for Grafana. */
const questions = (JSON.parse(grafana) as { panels: { targets: { expr: string }[] }[] }).panels.flatMap(({ targets }) =>
	targets.map(({ expr }) => expr.replaceAll("$__rate_interval", "1m")),
);

it("accepts the rules for alerts, which use only series that exist", async (context) => {
	if (!existsSync(PROMETHEUS)) context.skip("missing prometheus: apt-get install prometheus");
	const page = readFileSync(new URL("../../../docs/ALERTS.md", import.meta.url), "utf8");
	const [, rules = ""] = /```yaml\n(.*?)```/s.exec(page) ?? [];
	const file = join(folder, "skein.rules.yml");
	writeFileSync(file, rules);
	expect(await promtool(["check", "rules", file])).toEqual([expect.stringMatching(/SUCCESS: [1-9]\d* rules found/), 0]);
	const text = await (await fetch(`http://${control}/metrics`)).text();
	// This node has no certificate.
	const series = (rules.match(/\bskein_\w+/g) ?? []).filter((name) => name !== "skein_certificate_remaining_seconds");
	for (const name of series) expect(text).toContain(`\n${name}`);
});

it("scrapes a node and reports how often and how long functions ran, and all that the dashboard for Grafana queries", async (context) => {
	if (!existsSync(PROMETHEUS)) context.skip("missing prometheus: apt-get install prometheus");
	const config = {
		scrape_configs: [{ job_name: "skein", scrape_interval: "1s", static_configs: [{ targets: [control] }] }],
	};
	writeFileSync(join(folder, "prometheus.yml"), JSON.stringify(config));
	const address = `127.0.0.1:${await freePort()}`;
	const files = [`--config.file=${join(folder, "prometheus.yml")}`, `--storage.tsdb.path=${join(folder, "data")}`];
	const server = spawn(PROMETHEUS, [...files, `--web.listen-address=${address}`, "--log.level=error"], {
		stdio: "inherit",
	});
	try {
		const ask = async (query: string): Promise<unknown> => {
			const response = await fetch(`http://${address}/api/v1/query?${new URLSearchParams({ query: query })}`);
			const { data } = (await response.json()) as { data: { result: { value: [number, string] }[] } };
			return data.result.map(({ value }) => Number(value[1]));
		};
		const inTime = { timeout: 60_000, interval: 200 };
		await vi.waitFor(async () => {
			expect(await ask('skein_calls_total{function="skein-e2e/add",outcome="ok"}')).toEqual([2]);
		}, inTime);
		expect(await ask('sum(skein_calls_total{outcome="threw"})')).toEqual([1]);
		for (const query of questions)
			await vi.waitFor(async () => expect(await ask(query), query).not.toEqual([]), inTime);
		expect(await ask("histogram_quantile(0.99, skein_call_run_seconds_bucket) > 0")).toHaveLength(1);
	} finally {
		server.kill();
		await once(server, "exit");
	}
});

it("counts activations, saves, reminders and mailboxes", async () => {
	const scrape = async (): Promise<Record<string, number>> => {
		const text = await (await fetch(`http://${control}/metrics`)).text();
		return Object.fromEntries(
			Array.from(text.matchAll(/^skein_actors_(\w+) (.*)$/gm), ([, name, value]) => [name, Number(value)]),
		);
	};
	const shows = (numbers: object) => expect.poll(scrape, { timeout: 30_000 }).toMatchObject(numbers);
	await runtime.run(async () => {
		const [ann, bob] = [actorOf(Meter, "ann"), actorOf(Meter, "bob")];
		await ann.start();
		await shows({
			active: 1,
			activations_total: 1,
			saves_total: 1,
			save_failures_total: 0,
			reminder_calls_total: 1,
			store_up: 1,
		});
		for (const meter of [ann, ann, ann, bob]) tell(meter).hold();
		await shows({ mailbox_messages: 4, mailbox_max_messages: 3 });
		await Promise.all([ann.release(), bob.release()]);
		await shows({ mailbox_messages: 0, mailbox_max_messages: 0, reminder_failures_total: 0 });
		await expect(actorOf(Meter, "broken").ring()).rejects.toThrow("broken");
		await shows({ activations_total: 2, activation_failures_total: 1 });
	});
});

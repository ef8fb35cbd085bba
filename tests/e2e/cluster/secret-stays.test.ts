// Tests that no output of a node or a program contains the secret of a cluster, or the key that is made from it.
import { scryptSync } from "node:crypto";
import { once } from "node:events";
import { inspect } from "node:util";
import { createRuntime } from "skein";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture } from "../../support/start-node.js";
import { add, whereAmI } from "../fixtures/functions.js";

const SECRET = "marker-of-a-secret-5b9e02";
const KEY = scryptSync(SECRET, "skein:skein", 32, { N: 2 ** 15, r: 8, p: 1, maxmem: 64 * 2 ** 20 });
const MARKS = ["marker-of-a", KEY.toString("hex"), KEY.toString("base64"), KEY.toString("latin1")];

/** The output of all processes. */
let output = "";
const receive = (text: unknown): void => {
	output += typeof text === "string" ? text : inspect(text, { depth: 12, showHidden: true, getters: true });
};
let address = "";
let control = "";
let stop = (): void => {};
let ended: Promise<unknown>;

beforeAll(async () => {
	const warn = process.emitWarning.bind(process);
	vi.spyOn(process, "emitWarning").mockImplementation((warning, ...rest) => {
		receive(warning);
		warn(warning as string, ...(rest as []));
	});
	const started = new Promise<void>((resolve, reject) => {
		const args = [
			CLI,
			"node",
			"--name",
			"guarded",
			"--transport",
			"tcp://127.0.0.1:0",
			"--entry",
			fixture("functions.ts"),
		];
		ended = runCommand(process.execPath, [...args, "--threads", "1"], {
			env: { SKEIN_SECRET: SECRET, SKEIN_CONTROL: "127.0.0.1:0" },
			onStart(child) {
				stop = () => void child.kill("SIGTERM");
				void once(child, "exit").then(([code]) => reject(new Error(`the node ended with ${code}`)));
			},
			onOutput(all) {
				address = /listens on (\S+)/.exec(all)?.[1] ?? "";
				if (address !== "") resolve();
			},
		}).then(({ stdout, stderr }) => receive(stdout + stderr));
	});
	await started;
});
afterAll(() => stop());

const programOf = (secret?: string) =>
	createRuntime({
		pool: { threads: 0 },
		control: "127.0.0.1:0",
		discovery: { static: [address], joinTimeout: "100ms" },
		...(secret === undefined ? {} : { secret }),
	});

it("the secret and its key are in no output, error, metric, page or inspected object", async () => {
	const program = await programOf(SECRET);
	expect(await program.spawnFn(add, 1, 2)).toBe(3);
	receive(await program.spawnFn(whereAmI));
	receive(
		await program
			.place()
			.withResources({ cpu: 100_000 })
			.spawnFn(add, 1, 2)
			.catch((error: unknown) => error),
	);
	for (const value of [program, program.metrics(), program.nodes(), program.missing(), program.tasks()]) receive(value);
	control = program.dashboard;
	const page = new URL(control);
	for (const path of ["/health", "/ready", "/metrics", `${page.pathname}${page.search}`]) {
		const response = await fetch(new URL(path, page));
		receive(await response.text());
	}
	for (const secret of ["marker-of-another-secret", undefined]) {
		const other = await programOf(secret);
		receive(await other.spawnFn(add, 1, 2).catch((error: unknown) => error));
		await other.shutdown();
	}
	await program.shutdown();
	await createRuntime({ secret: "marker-of-a" }).catch(receive);
	stop();
	await ended;
	// The output contains something of each kind.
	for (const word of [/skein_/, /guarded/, /a different `secret`/, /a peer at 127/, /at least 16/])
		expect(output).toMatch(word);
	for (const mark of MARKS) expect(output.includes(mark), "what must not be said").toBe(false);
});

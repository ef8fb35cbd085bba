// Sends the values that are new in 0.4.0 to a node of 0.3.0, and has a program of 0.3.0 read errors of this release.
import { fork } from "node:child_process";
import { once } from "node:events";
import { rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { builtRelease } from "../../support/releases.js";
import { runCommand } from "../../support/run-command.js";
import { type UserProject, userProject } from "../../support/user-project.js";

const JOBS = `import * as skein from "skein";
import { distributed } from "skein";
export const show = distributed((value) => (value instanceof Error ? [value.name, Object.getOwnPropertyNames(value)] : value));
export const fail = distributed(() => {
	const error = Object.defineProperty(new RangeError("too far"), "issues", { value: [1] });
	throw Object.assign(error, { self: error, body: { constructor: 1 } });
});
class Price {}
skein.sendable?.(Price);
export const reject = distributed((kind) => {
	if (kind === "instance") throw Object.assign(new Error("x"), { code: 1, due: new Price() });
	if (kind === "newer") throw Object.assign(new Error("x"), { at: new Temporal.Instant(0n), halves: new Float16Array(1) });
	const response = kind === "array" ? [402] : { status: 402, 0: { constructor: 1 } };
	throw Object.assign(response, { 1: response });
});`;

const NEW_CALLER = `import { sendable, spawnFn } from "skein";
import { show } from "./jobs.js";
class Money { cents = 1; }
sendable(Money);
const cycle = {};
cycle.self = cycle;
const hidden = Object.defineProperty(new Error("x"), "issues", { value: [1] });
for (const value of [cycle, { constructor: 1 }, new Money(), new Temporal.Instant(0n), new Float16Array(1), hidden]) {
	console.log(await spawnFn(show, value).then(JSON.stringify, (error) => error.code + " " + error.message.replace(/ \\(at byte.*/, "")));
}`;

const OLD_CALLER = `import { spawnFn } from "skein";
import { fail, reject } from "./jobs.js";
const error = await spawnFn(fail).catch((thrown) => thrown);
console.log(error instanceof RangeError, error.message, JSON.stringify(error));
for (const kind of ["instance", "newer", "object", "array"]) console.log(await spawnFn(reject, kind).catch(JSON.stringify));`;

/** Runs the caller's program against a node of the other project, and returns what it printed. */
async function call(caller: UserProject, { folder }: UserProject): Promise<string> {
	const flags = ["node", "--entry", "jobs.js", "--threads", "1", "--transport", `unix://${join(folder, "node")}`];
	const cli = join(folder, "node_modules/skein/bin/skein.js");
	const node = fork(cli, flags, { cwd: folder, stdio: ["ignore", "ignore", "inherit", "ipc"] });
	const exited = once(node, "exit");
	try {
		const failed = exited.then(() => Promise.reject(new Error("the node has ended")));
		const [{ ready }] = await Promise.race([once(node, "message"), failed]);
		const env = { SKEIN_POOL_THREADS: "0", SKEIN_DISCOVERY_STATIC: ready };
		const { stdout, stderr } = await runCommand(process.execPath, ["app.js"], { cwd: caller.folder, env });
		return stdout + stderr;
	} finally {
		node.kill();
		await exited;
	}
}

it("0.3.0 names what it cannot read, and gets errors as it always did", { timeout: 900_000 }, async () => {
	const release = await builtRelease("0.3.0");
	using current = userProject({ "jobs.js": JOBS, "app.js": NEW_CALLER });
	using earlier = userProject({ "jobs.js": JOBS, "app.js": OLD_CALLER });
	rmSync(join(earlier.folder, "node_modules/skein"));
	symlinkSync(join(release.folder, "node_modules/skein"), join(earlier.folder, "node_modules/skein"));
	const refusal = "SKEIN_CODEC_MALFORMED not an encoded value:";
	expect((await call(current, earlier)).split("\n")).toEqual([
		`${refusal} a value of the kind cycle (needs Skein 0.4.0), which no module has registered here`,
		`${refusal} the key constructor`,
		`${refusal} a value of the kind class:Money, which no module has registered here`,
		`${refusal} a value of the kind class:skein.Temporal.Instant, which no module has registered here`,
		`${refusal} an unknown kind of view`,
		'["Error",["stack","message"]]',
		"",
	]);
	expect((await call(earlier, current)).split("\n")).toEqual([
		'true too far {"self":"[cycle]","body":"[the key \\"constructor\\" cannot be sent]"}',
		'{"code":1,"due":"[instance of Price]"}',
		'{"at":"[instance of Instant]","halves":"[instance of Float16Array]"}',
		'{"0":"[the key \\"constructor\\" cannot be sent]","1":"[cycle]","status":402}',
		'[402,"[cycle]"]',
		"",
	]);
});

it("0.3.0 runs calls with a runTimeout without that limit, and the caller warns once", {
	timeout: 900_000,
}, async () => {
	const release = await builtRelease("0.3.0");
	const app = `import { place } from "skein";
import { show } from "./jobs.js";
for (const value of [1, 2]) console.log(await place().withRunTimeout("1m").spawnFn(show, value));`;
	using current = userProject({ "jobs.js": JOBS, "app.js": app });
	using earlier = userProject({ "jobs.js": JOBS });
	rmSync(join(earlier.folder, "node_modules/skein"));
	symlinkSync(join(release.folder, "node_modules/skein"), join(earlier.folder, "node_modules/skein"));
	const printed = await call(current, earlier);
	expect(printed).toMatch(/^1\n2\n/);
	expect(printed.match(/runs a release before 0\.4\.0, which ignores runTimeout/g)).toHaveLength(1);
	expect(await call(current, current)).toBe("1\n2\n");
});

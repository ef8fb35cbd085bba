// Tests earlier versions and compressed files with a real S3-compatible store.
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { type RealStore, startRealStore } from "@skein/testkit";
import { type OpenFileOptions, openFile } from "skein/files";
import { afterAll, beforeAll, beforeEach, expect, it, vi } from "vitest";
import { installedSkein } from "../../support/install-outside.js";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";

const place = mkdtempSync(join(tmpdir(), "skein-real-store-"));
const moments: Date[] = [];
let store: RealStore;

/** Notes a time after all earlier changes, and before all later ones. */
function noteMoment(): void {
	const now = Date.now();
	while (Date.now() < now + 2);
	moments.push(new Date(now + 1));
}

beforeAll(async () => {
	store = await startRealStore();
	if (store.missing !== undefined) return;
	for (const bucket of ["past", "plain"]) await store.send("PUT", `/${bucket}`);
	await store.send(
		"PUT",
		"/past?versioning=",
		"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>",
	);
	noteMoment();
	for (const key of ["a%20%2Bb", "a%20%2Bb.2", "gone/in/x", "stays/x", "often"])
		await store.send("PUT", `/past/${key}`, "first\n");
	noteMoment();
	for (const key of ["a%20%2Bb", "new/x"]) await store.send("PUT", `/past/${key}`, "the second\n");
	for (const key of ["a%20%2Bb.2", "gone/in/x"]) await store.send("DELETE", `/past/${key}`);
	noteMoment();
	// The versions of this one need two pages.
	for (let i = 0; i < 105; i += 1) await store.send("PUT", "/past/often", `${i}`);
	await store.send("DELETE", "/past/a%20%2Bb");
	await store.send("PUT", "/plain/packed", gzipSync("unpacked\n"), { "content-encoding": "gzip" });
	for (const [name, value] of Object.entries(store.env)) vi.stubEnv(name, value);
});
afterAll(async () => {
	await store.stop();
	rmSync(place, { recursive: true });
});
beforeEach((context) => {
	if (store.missing !== undefined) context.skip(store.missing);
});

async function textAt(address: string, options: OpenFileOptions = {}): Promise<string> {
	await using file = await openFile(address, options);
	return Buffer.from(await file.read(0, 100)).toString();
}

/** Runs a shell command in a mount, in a namespace of its own. */
async function inMount(address: string, options: object, line: string): Promise<string> {
	const program = `import { mount } from "skein/files"; import { spawn } from "node:child_process"; import { once } from "node:events";
		const view = await mount(${JSON.stringify(address)}, ${JSON.stringify(place)}, ${JSON.stringify(options)});
		await once(spawn("sh", ["-c", ${JSON.stringify(`cd '${place}'; ${line}`)}], { stdio: "inherit" }), "exit");
		await view.close();`;
	const words = ["-m", process.execPath, "--input-type=module", "-e", program];
	const { stdout, stderr } = await runCommand("unshare", words, { cwd: import.meta.dirname });
	// On a busy machine, the mount may say that the store is slow.
	return stdout + stderr.replace(/^.*: the source (?:is unhealthy: .*|is responding again)\n/gm, "");
}

it("a file is opened as it was at an earlier moment", async () => {
	const at = (i: number, key = "a +b") => textAt(`s3://past/${key}`, { at: moments[i]! }).catch(({ code }) => code);
	expect([await at(0), await at(1), await at(2)]).toEqual(["SKEIN_FILES_MISSING", "first\n", "the second\n"]);
	expect([await at(1, "a +b.2"), await at(2, "a +b.2"), await at(2, "often")]).toEqual([
		"first\n",
		"SKEIN_FILES_MISSING",
		"first\n",
	]);
	await expect(textAt("s3://past/stays/x", { at: "2020-12-01" })).rejects.toThrow(
		"did not exist at 2020-12-01T00:00:00.000Z",
	);
	const { stdout } = await runCommand(process.execPath, [CLI, "ls", "s3://past", "--at", moments[2]!.toISOString()]);
	expect(stdout).toBe("a +b\nnew/\noften\nstays/\n");
});

it("a point in time is refused where there are no versions, and if it is not a date", async () => {
	await expect(textAt("s3://plain/packed", { at: "2020-12-01" })).rejects.toThrow("versioning is disabled");
	await expect(textAt(`file:${import.meta.filename}`, { at: "2020-12-01" })).rejects.toThrow(
		"only object stores keep earlier versions",
	);
	for (const at of ["yesterday", "1.12.2020", "2020-02-30"])
		await expect(textAt("s3://past/often", { at })).rejects.toThrow(`at: expected a date such as "2026-12-01"`);
});

it("a mount shows an earlier moment, and a compressed file as it is stored", async (context) => {
	if (process.getuid?.() !== 0 || !existsSync("/dev/fuse")) context.skip("missing /dev/fuse, or the rights of root");
	const all = "cat gone/in/x; ls new 2>&1 | wc -l; grep -r . | LC_ALL=C sort";
	const files = ["a +b.2", "a +b", "gone/in/x", "often", "stays/x"].map((name) => `${name}:first\n`);
	expect(await inMount("s3://past", { at: moments[1] }, all)).toBe(`first\n1\n${files.join("")}`);
	expect(await inMount("s3://plain", {}, "gunzip < packed")).toBe("unpacked\n");
	expect(await textAt("s3://plain/packed")).toBe("unpacked\n");
});

it("without the library of AWS, the error says how to install it", async () => {
	const { stderr } = await installedSkein(["cat", "s3://plain/packed"], { env: { AWS_ACCESS_KEY_ID: "" } });
	expect(stderr).toContain("`npm install @aws-sdk/credential-provider-node`");
});

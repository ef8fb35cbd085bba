// Tests mounts with ordinary programs, in a separate mount namespace.
import { type ChildProcess, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import {
	accessSync,
	constants,
	mkdirSync,
	mkdtempSync,
	readFileSync,
	rmSync,
	truncateSync,
	writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { type CommandResult, runCommand } from "../../support/run-command.js";
import { CLI, fixture, type NodeProcess, REGISTER, startNode } from "../../support/start-node.js";

const place = mkdtempSync(join(tmpdir(), "skein-mount-"));
const data = join(place, "data");
const at = join(place, "mounted");
/** The size of a file that is too long to be read ahead as a whole. */
const SPARSE = 2 ** 30;
let far: NodeProcess;
/** Keeps the namespace of all mounts of these tests open. */
let holder: ChildProcess;
let missing: string | undefined;

const command = (...words: string[]): string[] => ["-t", String(holder.pid), "-m", "--", ...words];
const inside = (...words: string[]): Promise<CommandResult> => runCommand("nsenter", command(...words));
const shell = async (line: string): Promise<string> => {
	const { stdout, stderr } = await inside("sh", "-c", `cd '${place}'; ${line}`);
	return stdout + stderr;
};

interface Mounting {
	readonly child: ChildProcess;
	end(signal: NodeJS.Signals): Promise<number | null>;
}

const startMount = (...flags: string[]): Promise<Mounting> => mountCopies(["skein://far/data"], ...flags);

/** @param copies the addresses of the directory */
const mountCopies = (copies: readonly string[], ...flags: string[]): Promise<Mounting> => mountAt(at, copies, ...flags);

async function mountAt(folder: string, copies: readonly string[], ...flags: string[]): Promise<Mounting> {
	const words = [
		process.execPath,
		CLI,
		"mount",
		...copies,
		folder,
		"--seed",
		far.address,
		"--cache",
		join(place, "cache"),
		...flags,
	];
	const child = spawn("nsenter", command(...words), { stdio: ["ignore", "pipe", "ignore"] });
	const exited = once(child, "exit") as Promise<[number | null]>;
	const [output] = (await Promise.race([once(child.stdout!, "data"), exited])) as [unknown];
	expect(String(output)).toBe(`${copies[0]} is at ${folder}\n`);
	const end = async (signal: NodeJS.Signals): Promise<number | null> => {
		child.kill(signal);
		return (await exited)[0];
	};
	return { child, end };
}

/** Returns why nothing can be mounted here. */
function findMissing(): string | undefined {
	try {
		accessSync("/dev/fuse", constants.R_OK | constants.W_OK);
		return process.getuid?.() === 0 ? undefined : "the rights of root: mounts need them";
	} catch {
		return "/dev/fuse: this system has none that may be opened";
	}
}

beforeAll(async () => {
	missing = findMissing();
	if (missing !== undefined) return;
	mkdirSync(join(data, "many"), { recursive: true });
	mkdirSync(at);
	writeFileSync(join(data, "log.csv"), Array.from({ length: 10_000 }, (_, i) => `${i};hello\n`).join(""));
	writeFileSync(join(data, "large"), randomBytes(9 * 2 ** 20 + 5));
	writeFileSync(join(data, "empty"), "");
	writeFileSync(join(data, "grün mit Lücken\n.txt"), "named");
	for (let i = 0; i < 300; i += 1) writeFileSync(join(data, "many", `${i}`), `file ${i}`);
	writeFileSync(join(place, "skein.config.json"), JSON.stringify({ files: { data: "data", other: "other" } }));
	mkdirSync(join(place, "other"));
	writeFileSync(join(place, "other", "sparse"), "");
	truncateSync(join(place, "other", "sparse"), SPARSE);
	far = await startNode("far", "tcp://127.0.0.1:0", "--config", join(place, "skein.config.json"));
	holder = spawn("unshare", ["-m", "sleep", "1000"], { stdio: "ignore" });
	// When the process is `sleep`, it is in its namespace.
	while (!(await runCommand("cat", [`/proc/${holder.pid}/comm`])).stdout.startsWith("sleep"));
});
afterAll(async () => {
	holder?.kill();
	await far?.kill();
	rmSync(place, { recursive: true });
});
beforeEach((context) => {
	if (missing !== undefined) context.skip(`missing ${missing}`);
});

describe("a mounted directory", () => {
	it("is a directory like any other, for reading", async () => {
		const mounted = await startMount();
		expect(await shell("ls mounted")).toBe("empty\ngrün mit Lücken\n.txt\nlarge\nlog.csv\nmany\n");
		expect(await shell("head -n 2 mounted/log.csv; grep -c 99 mounted/log.csv")).toBe("0;hello\n1;hello\n280\n");
		expect(await shell("cp -r mounted copy && diff -r data copy && echo same")).toBe("same\n");
		const ahead = "/sys/class/bdi/$(mountpoint -d mounted)/read_ahead_kb";
		expect(await shell(`if [ -w ${ahead} ]; then cat ${ahead}; else echo 1024; fi`)).toBe("1024\n");
		expect(await shell("touch mounted/new")).toContain("Read-only file system");
		expect(await shell("cat mounted/none")).toContain("No such file or directory");
		expect(await mounted.end("SIGTERM")).toBe(0);
		expect(await shell("ls mounted")).toBe("");
	});

	it("shows links as their files, unless it is asked for links", async () => {
		await shell("mkdir other/linked; cd other/linked; echo one > file; chmod 700 file; ln -s file link");
		for (const [flags, shown] of [
			[[], "-r--r--r--"],
			[["--links"], "lrwxrwxrwx"],
		] as const) {
			const mounted = await mountCopies(["skein://far/other/linked"], ...flags);
			expect(await shell("stat -c %A mounted/file mounted/link; cat mounted/link")).toBe(`-r--r--r--\n${shown}\none\n`);
			await mounted.end("SIGTERM");
		}
	});

	it("has files that are new, and whole versions of those that change", async () => {
		const mounted = await startMount();
		expect(await shell("echo first > data/news; cat mounted/news")).toBe("first\n");
		const changes =
			"for i in 1 2 3 4 5 6 7 8; do yes $i | head -n $((i * 1000)) > data/next; mv data/next data/news; uniq -c mounted/news; done";
		const counted = Array.from({ length: 8 }, (_, i) => `${(i + 1) * 1000} ${i + 1}`);
		expect((await shell(changes)).trim().split(/\s*\n\s*/)).toEqual(counted);
		await mounted.end("SIGINT");
	});

	/** With SKEIN_TEST_ENTRIES=100000, one directory has so many files, and the checksums of a tenth as many are compared. */
	it("gives every program the same bytes as the directory itself", { timeout: 600_000 }, async () => {
		const entries = Number(process.env.SKEIN_TEST_ENTRIES ?? 2_000);
		const git = "git -c user.name=ann -c user.email=ann@example.com -C other/code";
		const commits = `for i in 1 2 3; do seq $i 999 > other/code/list; ${git} add .; ${git} commit -qm "step $i"; done`;
		expect(await shell(`git init -q other/code; ${commits}; ${git} gc -q; cp data/large other`)).toBe("");
		for (const [folder, count] of [
			["wide", entries],
			["small", entries / 10],
		] as const) {
			mkdirSync(join(place, "other", folder));
			for (let i = 0; i < count; i += 1) writeFileSync(join(place, "other", folder, `${i}`), `${folder} ${i}`);
		}
		const mounted = await mountCopies(["skein://far/other"]);
		const same = async (command: string): Promise<void> => {
			const [expected, found] = [await shell(`cd other; ${command}`), await shell(`cd mounted; ${command}`)];
			expect(found).toBe(expected);
			expect(found).toMatch(/^[^:]+\n$/);
		};
		await same("ls wide | wc -l; ls wide | md5sum");
		await same("cat small/* | wc -c; md5sum small/* | md5sum");
		await same("tar --sort=name --mtime=@0 --mode=444 -cf - small code large | md5sum");
		await same(
			"git --no-optional-locks -C code log --stat --format=%s; git --no-optional-locks -C code fsck --full 2>&1 | wc -l",
		);
		const places =
			"awk 'BEGIN { srand(7); for (i = 0; i < 40; i++) print int(rand() * 9400000), int(rand() * 200000) }'";
		const dd = "dd if=large iflag=skip_bytes,count_bytes bs=4096 skip=$from count=$length 2>/dev/null";
		await same(`${places} | while read from length; do ${dd}; done | md5sum`);
		await mounted.end("SIGTERM");
	});

	it("is read by 1,000 programs at once", async () => {
		const mounted = await startMount();
		// Each has opened its file, and waits at the pipe until all others have, too.
		const one = "{ echo >&4; read go <&3; cmp - data/many/$((i % 300)) && echo same; } < mounted/many/$((i % 300)) &";
		const all = `for i in $(seq 1000); do ${one} done; head -n 1000 <&4 >/dev/null; seq 1000 | tr -cd '\\n' >&3; wait`;
		expect(await shell(`mkfifo go opened; exec 3<>go 4<>opened; (${all}) | uniq -c`)).toMatch(/^ *1000 same\n$/);
		await mounted.end("SIGTERM");
	});

	it("can be one of several, each with limits of its own", async () => {
		const beside = join(place, "beside");
		mkdirSync(beside);
		const limits = ["--cache", join(place, "small"), "--limit", "2Mi", "--bandwidth", "8Mi"];
		const limited = await mountAt(beside, ["skein://far/data"], ...limits);
		const mounted = await startMount();
		const compare = "cmp data/large beside/large & cmp data/large mounted/large & wait; echo same";
		expect(await shell(compare)).toBe("same\n");
		await Promise.all([limited.end("SIGTERM"), mounted.end("SIGTERM")]);
	});

	it("is a database for sqlite3", async (context) => {
		const make =
			"create table t(a, b); with recursive n(i) as (select 1 union all select i + 1 from n where i < 20000) insert into t select i, hex(i) from n; create index i on t(b);";
		const made = await runCommand("sqlite3", [join(data, "base.db"), make]).catch(() => undefined);
		if (made === undefined) return context.skip("missing sqlite3: not on PATH");
		const mounted = await startMount();
		const asked = `sqlite3 -readonly mounted/base.db "select count(*) from t; select a from t where b = hex(777); pragma integrity_check"`;
		expect(await shell(asked)).toBe("20000\n777\nok\n");
		await mounted.end("SIGTERM");
	});

	it("whose process was killed is mounted again, and one that is served is not taken", async () => {
		const killed = await startMount();
		await killed.end("SIGKILL");
		expect(await shell("ls mounted")).toContain("not connected");
		const mounted = await startMount();
		expect(await shell("cat mounted/many/7")).toBe("file 7");
		const second = await inside(
			process.execPath,
			CLI,
			"mount",
			"skein://far/data",
			at,
			"--seed",
			far.address,
			"--cache",
			join(place, "cache"),
		);
		expect([second.code, second.stderr]).toEqual([2, expect.stringContaining("another program has mounted something")]);
		await mounted.end("SIGTERM");
	});

	it("with a manifest is read from another copy when its node is stalled, and from no damaged one", async () => {
		const { stdout } = await runCommand(process.execPath, [CLI, "manifest", `file:${data}`]);
		writeFileSync(join(place, "manifest"), stdout);
		const manifest = `file:${join(place, "manifest")}`;
		const damage = `printf wrong | dd of=damaged/large bs=1 seek=${5 * 2 ** 20} conv=notrunc 2>/dev/null`;
		expect(await shell(`cp -r data damaged; ${damage}`)).toBe("");
		const copies = ["skein://far/data", `file:${join(place, "damaged")}`, `file:${data}`];
		const mounted = await mountCopies(copies, "--manifest", manifest);
		far.child.kill("SIGSTOP");
		expect(await shell("diff -r data mounted && echo same")).toBe("same\n");
		far.child.kill("SIGCONT");
		await mounted.end("SIGTERM");
	});

	it("fails with ETIMEDOUT when its node is stalled, then at once, and works again when the node does", async () => {
		const mounted = await startMount("--timeout", "2s");
		far.child.kill("SIGSTOP");
		expect(await shell("cat mounted/large")).toContain("Connection timed out");
		// If each of them waited for 2 s, the test would time out.
		const errors = await shell("for i in $(seq 100); do cat mounted/many/$i; done");
		expect(errors.match(/Connection timed out/g)).toHaveLength(100);
		far.child.kill("SIGCONT");
		expect(await shell("until cat mounted/many/7 2>/dev/null; do :; done")).toBe("file 7");
		await mounted.end("SIGTERM");
	});

	it("has metrics and traces, and is not ready while its node is stalled", async () => {
		const spans = join(place, "spans");
		const sdk = ["env", `SPANS=${spans}`, process.execPath, "--import", fixture("tracing-sdk.mjs")];
		const flags = ["--seed", far.address, "--cache", join(place, "watched"), "--health", "127.0.0.1:0"];
		const child = spawn("nsenter", command(...sdk, CLI, "mount", "skein://far/data", at, ...flags));
		onTestFinished(async () => {
			far.child.kill("SIGCONT");
			if (child.kill()) await once(child, "exit");
		});
		let logged = "";
		child.stderr.on("data", (text) => (logged += text));
		const origin = /health: (\S+)/.exec(String((await once(child.stdout, "data"))[0]))?.[1];
		const ready = async () => (await fetch(`${origin}/ready`)).status;
		// The second program passes the pages of the kernel.
		await shell("cat mounted/many/7; dd if=mounted/many/7 iflag=direct bs=4096 count=1");
		const metrics = await (await fetch(`${origin}/metrics`)).text();
		const counted = {
			reads_total: 2,
			hits_total: 1,
			fetched_bytes_total: 6,
			fetch_seconds_count: 1,
			errors_total: 0,
			up: 1,
		};
		for (const [name, value] of Object.entries(counted))
			expect(metrics).toContain(`skein_mount_${name}{mount="${at}"} ${value}\n`);
		const traced = readFileSync(spans, "utf8")
			.trimEnd()
			.split("\n")
			.map((line) => JSON.parse(line));
		const read = traced.find(({ name }) => name === "read file");
		expect(read.attributes).toMatchObject({ "skein.file": "skein://far/data/many/7", "skein.offset": 0 });
		expect(traced).toContainEqual(expect.objectContaining({ name: "spawn skein/files/read", parent: read.span }));
		await expect.poll(ready).toBe(200);
		far.child.kill("SIGSTOP");
		const reading = shell("cat mounted/many/8");
		await expect.poll(ready).toBe(503);
		far.child.kill("SIGCONT");
		expect([await reading, await ready()]).toEqual(["file 8", 200]);
		await expect.poll(() => logged).toMatch(/: the source is unhealthy: .*: the source is responding again\n/s);
	});

	it("is read on when its node is killed in the middle of a file and started again", async () => {
		const mounted = await mountCopies(["skein://far/other"]);
		const read =
			"mkfifo killed; { head -c 1; echo begun; read go < killed; head -c 100000000 | wc -c; } < mounted/sparse";
		const restart = async (): Promise<void> => {
			await far.kill();
			writeFileSync(join(place, "killed"), "go\n");
			far = await startNode("far", far.address, "--config", join(place, "skein.config.json"));
		};
		let restarted: Promise<void> | undefined;
		const { stderr, stdout } = await runCommand("nsenter", command("sh", "-c", `cd '${place}'; ${read}`), {
			onOutput: (all) => {
				if (all.endsWith("begun\n")) restarted ??= restart();
			},
		});
		await restarted;
		expect([stderr, stdout.split("\n")[1]]).toEqual(["", "100000000"]);
		await mounted.end("SIGTERM");
	});
});

it("a program that mounts reads there itself, and leaves nothing behind when it ends by itself", async () => {
	const words = [process.execPath, "--import", REGISTER, fixture("mount-folder.ts"), data, at];
	expect(await inside(...words)).toMatchObject({ stderr: "", stdout: "file 7\n", code: 0 });
	expect(await shell("ls mounted")).toBe("");
});

// Tests what programs see of a mounted bucket while its store is failing, and while they get signals.
import { spawn } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { accessSync, constants, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { startObjectStore } from "./object-store.js";
import type { WebServer } from "./web-server.js";

const PROGRAM = fileURLToPath(new URL("./fixtures/run-in-mount.mjs", import.meta.url));
const FILES = 12;
const place = mkdtempSync(join(tmpdir(), "skein-trouble-"));
const sums: string[] = [];

type Fault = (request: IncomingMessage, response: ServerResponse) => boolean;
let fault: Fault = () => false;
let store: WebServer;

beforeAll(async () => {
	mkdirSync(join(place, "store", "bucket", "data"), { recursive: true });
	mkdirSync(join(place, "at"));
	for (let i = 0; i < FILES; i += 1) {
		const bytes = randomBytes(30_000 * i);
		writeFileSync(join(place, "store", "bucket", "data", `${i + 10}`), bytes);
		sums.push(`${createHash("sha256").update(bytes).digest("hex")}  ${i + 10}\n`);
	}
	store = await startObjectStore(join(place, "store"), {
		open: "bucket",
		page: 100,
		trouble: (request, response) => fault(request, response),
	});
});
afterAll(async () => {
	await store.close();
	rmSync(place, { recursive: true });
});
beforeEach((context) => {
	try {
		accessSync("/dev/fuse", constants.R_OK | constants.W_OK);
	} catch {
		context.skip("missing /dev/fuse: this system has none that may be opened");
	}
	if (process.getuid?.() !== 0) context.skip("missing the rights of root: mounts need them");
});

/** Runs a shell command in the mounted bucket, in a mount namespace of its own. */
async function run(command: string, way = "fetch"): Promise<{ output: string; code: number | null }> {
	const words = ["-m", process.execPath, PROGRAM, "s3://bucket/data", join(place, "at"), command, way];
	const env = { ...process.env, NODE_OPTIONS: "", AWS_ENDPOINT_URL: store.url, AWS_EC2_METADATA_DISABLED: "true" };
	const child = spawn("unshare", words, { stdio: ["ignore", "pipe", "pipe"], env });
	onTestFinished(() => void child.kill("SIGKILL"));
	let output = "";
	for (const stream of [child.stdout, child.stderr]) stream.setEncoding("utf8").on("data", (text) => (output += text));
	const [code] = (await once(child, "close")) as [number | null];
	// The mount says when failures follow each other for three seconds, which is non-deterministic here.
	return { output: output.replace(/^.*: the source (?:is unhealthy: .*|is responding again)\n/gm, ""), code };
}

it.each(["fetch", "node:http"])(
	"with %s, a checksum is right while the store responds with 429, 500 and 503, and resets connections",
	async (way) => {
		const count = { busy: 0, reset: 0, cut: 0 };
		const respond = (response: ServerResponse, status: number, headers = {}): true => {
			count.busy += 1;
			response.writeHead(status, headers).end("<Error><Code>SlowDown</Code></Error>");
			return true;
		};
		const ways: readonly Fault[] = [
			(_, response) => respond(response, 429, { "retry-after": "0" }),
			(_, response) => respond(response, 500),
			(_, response) => respond(response, 503),
			(_, response) => {
				count.reset += 1;
				response.destroy();
				return true;
			},
			// The connection ends in the middle of the response.
			(_, response) => {
				count.cut += 1;
				response.end = ((part: Buffer | string = "") => {
					response.write(part.slice(0, part.length / 2), () => response.destroy());
					return response;
				}) as typeof response.end;
				return false;
			},
		];
		// The stat of an empty object takes three requests, which are retried together.
		// Every fourth request fails, in each way in turn. Each file takes at least two requests, so all ways occur.
		let requests = 0;
		fault = (request, response) => {
			requests += 1;
			return requests % 4 === 0 && ways[(requests / 4) % ways.length]!(request, response);
		};
		expect(await run("sha256sum *", way)).toEqual({ output: `${sums.join("")}closed\n`, code: 0 });
		for (const times of Object.values(count)) expect(times).toBeGreaterThan(0);
	},
);

it("a program that handles a signal reads on", async () => {
	// This file exists while signals are sent, and grows by one byte for each.
	const log = join(place, "signals");
	const countSignals = (): number | undefined => statSync(log, { throwIfNoEntry: false })?.size;
	let held = 0;
	fault = (_, response) => {
		const before = countSignals();
		if (before === undefined) return false;
		held += 1;
		// The first of two further bytes may stand for a signal that was sent before this request.
		const wasSignalled = (): boolean => (countSignals() ?? Number.POSITIVE_INFINITY) >= before + 2;
		const { end } = response;
		response.end = ((...words: Parameters<typeof end>) => {
			void vi.waitUntil(wasSignalled, { interval: 1, timeout: 60_000 }).then(() => end.apply(response, words));
			return response;
		}) as typeof end;
		return false;
	};
	// A second process sends signals as long as the first one reads.
	const reads = `perl -e '
		$SIG{USR1} = sub {};
		my $reader = $$;
		open(my $log, ">", "${log}") or die "open the log: $!\\n";
		if (fork == 0) {
			while (getppid == $reader) { kill USR1 => $reader; syswrite($log, "."); select(undef, undef, undef, 0.003) }
			unlink "${log}";
			exit;
		}
		for my $name (10 .. 21) {
			-e $name or die "stat $name: $!\\n";
			open(my $file, "<", $name) or die "open $name: $!\\n";
			while (1) { my $n = sysread($file, my $bytes, 65536); defined $n or die "read $name: $!\\n"; $n or last }
		}
		# Its handler is gone before the process is.
		$SIG{USR1} = "IGNORE";
		print "read\\n"'`;
	expect(await run(reads)).toEqual({ output: "read\nclosed\n", code: 0 });
	expect(held).toBeGreaterThanOrEqual(FILES);
});

it("the first file of a large directory is opened without a list of the directory", async () => {
	fault = () => false;
	store.asked.length = 0;
	expect(await run("wc -c < 11")).toEqual({ output: "30000\nclosed\n", code: 0 });
	// So it takes as long among a million files.
	expect(store.asked.filter((line) => line.includes("list-type") && !line.includes("max-keys=1&"))).toEqual([]);
	expect(store.asked.length).toBeLessThan(30);
});

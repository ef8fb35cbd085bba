/**
 * One way to read a file. This process is the server: a bucket in memory, whose files all have the same bytes. Each call
 * reads another of them, so no cache has it.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { stat } from "node:fs/promises";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { OpenContestant } from "../harness/contestant.js";

export const SIZE = 256 * 2 ** 20;
export type Way = "curl" | "rcloneCat" | "catWeb" | "catNode" | "mount" | "rcloneMount" | "rcloneCached";

const FILES = 1_000;
const MODIFIED = new Date(0);
const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

/** The options are `way`, `size` in bytes, and `project`: a directory in which another release of Skein is installed. */
export const open: OpenContestant = async (options) => {
	const way = options.way as Way;
	const size = Number(options.size ?? SIZE);
	const skein = [process.execPath, resolve(String(options.project ?? ROOT), "node_modules/skein/bin/skein.js")];
	const bytes = Buffer.alloc(size, randomBytes(2 ** 20));
	const server = createServer(bucketWith(bytes)).listen(0, "127.0.0.1");
	await once(server, "listening");
	const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
	const directory = mkdtempSync(join(tmpdir(), "skein-bench-files-"));
	const [at, copy, node] = [join(directory, "at"), join(directory, "copy"), `unix://${join(directory, "node")}`];
	mkdirSync(at);
	const keys = { AWS_ACCESS_KEY_ID: "bench", AWS_SECRET_ACCESS_KEY: "bench", AWS_EC2_METADATA_DISABLED: "true" };
	const env = { PATH: process.env.PATH, HOME: directory, AWS_ENDPOINT_URL: origin, ...keys };
	const start = ([program, ...words]: readonly string[], output: "pipe" | "ignore" = "ignore"): ChildProcess =>
		spawn(program!, words, { cwd: directory, env, stdio: ["ignore", output, "inherit"] });
	const rclone = ["rclone", "--quiet", "--s3-provider", "Other", "--s3-endpoint", origin];
	let serving: ChildProcess | undefined;
	if (way === "catNode") {
		writeFileSync(join(at, "file"), bytes);
		writeFileSync(join(directory, "skein.config.json"), JSON.stringify({ files: { at } }));
		serving = start([...skein, "node", "--name", "far", "--transport", node, "--threads", "0"], "pipe");
		await once(serving.stdout!.resume(), "data");
	} else if (way === "mount" || way === "rcloneMount" || way === "rcloneCached") {
		const cache = way === "rcloneCached" ? ["--vfs-cache-mode", "full", "--vfs-cache-max-size", "1Gi"] : [];
		serving = start(
			way === "mount"
				? [...skein, "mount", "s3://bucket", at, "--limit", "1Gi"]
				: [...rclone, "mount", ":s3:bucket", at, "--vfs-cache-poll-interval", "1s", ...cache],
		);
		while (serving.exitCode === null && (await stat(at)).dev === statSync(directory).dev) await setTimeout(50);
	}
	const commandFor = (file: number): string[] => {
		if (way === "curl") return ["curl", "--silent", "--fail", `${origin}/bucket/${file}`];
		if (way === "rcloneCat") return [...rclone, "cat", `:s3:bucket/${file}`];
		if (way === "catWeb") return [...skein, "cat", `${origin}/bucket/${file}`];
		if (way === "catNode") return [...skein, "cat", "skein://far/at/file", "--seed", node];
		return ["cp", join(at, String(file)), copy];
	};
	let calls = 0;
	return {
		kind: "calls",
		async call() {
			const words = commandFor(calls++);
			// The first call is not measured. It shows that all bytes arrive.
			const child = start(words, calls === 1 ? "pipe" : "ignore");
			let printed = 0;
			child.stdout?.on("data", ({ length }: Buffer) => (printed += length));
			const [code] = await once(child, "close");
			const arrived = words[0] === "cp" ? statSync(copy).size : child.stdout === null ? size : printed;
			rmSync(copy, { force: true });
			return code === 0 && arrived;
		},
		accepts: (arrived) => arrived === size,
		async close() {
			if (serving?.kill() === true) await once(serving, "exit");
			server.close().closeAllConnections();
			rmSync(directory, { recursive: true });
		},
	};
};

function bucketWith(bytes: Buffer): RequestListener {
	const size = bytes.length;
	const about = `<LastModified>${MODIFIED.toISOString()}</LastModified><ETag>"1"</ETag><Size>${size}</Size>`;
	const files = Array.from({ length: FILES }, (_, file) => `<Contents><Key>${file}</Key>${about}</Contents>`);
	return ({ url = "", headers }, response) => {
		if (!/^\/bucket\/\d+(?:\?|$)/.test(url))
			return void response.end(
				`<ListBucketResult><IsTruncated>false</IsTruncated>${files.join("")}</ListBucketResult>`,
			);
		const [, first, last] = /^bytes=(\d+)-(\d*)$/.exec(headers.range ?? "") ?? [];
		const [start, end] = [Number(first ?? 0), Math.min(Number(last || size), size - 1)];
		response.writeHead(first === undefined ? 200 : 206, {
			etag: '"1"',
			"last-modified": MODIFIED.toUTCString(),
			"content-length": end + 1 - start,
			...(first !== undefined && { "content-range": `bytes ${start}-${end}/${size}` }),
		});
		response.end(bytes.subarray(start, end + 1));
	};
}

/** Starts MinIO, a real S3-compatible store, on this machine's loopback address. It comes from conda-forge. */
import { spawn } from "node:child_process";
import { createHash, createHmac } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { realClock, wait } from "@skein/kernel";
import { freePort } from "./free-port.js";
import { condaProgram } from "./install-programs.js";

export interface RealStore {
	/** Why there is no store. Tests skip with this text. */
	readonly missing: string | undefined;
	/** The variables with which programs use this store. */
	readonly env: Readonly<Record<string, string>> & { readonly AWS_ENDPOINT_URL: string };
	/**
	 * Sends a signed request, such as `PUT /bucket`, and returns the response.
	 * @param path with its query, sorted and escaped
	 */
	send(
		method: string,
		path: string,
		body?: string | Uint8Array,
		headers?: Readonly<Record<string, string>>,
	): Promise<Response>;
	stop(): Promise<void>;
}

const PROGRAM = condaProgram("minio");
const [USER, PASSWORD] = ["tester", "only-for-tests"];

export async function startRealStore(): Promise<RealStore> {
	const missing = existsSync(PROGRAM) ? undefined : "missing minio: the tests install it if micromamba is on PATH";
	const { url, stop } = missing === undefined ? await start() : { url: "none", async stop() {} };
	const env = { AWS_ENDPOINT_URL: url, AWS_ACCESS_KEY_ID: USER, AWS_SECRET_ACCESS_KEY: PASSWORD };
	const send: RealStore["send"] = (method, path, body, headers) =>
		fetch(url + path, { method, body: body ?? null, headers: { ...signed(method, new URL(url + path)), ...headers } });
	return { missing, env, send, stop };
}

async function start(attempts = 3): Promise<{ url: string; stop(): Promise<void> }> {
	const directory = mkdtempSync(join(tmpdir(), "skein-minio-"));
	const address = `127.0.0.1:${await freePort()}`;
	const env = {
		HOME: directory,
		MINIO_ROOT_USER: USER,
		MINIO_ROOT_PASSWORD: PASSWORD,
		MINIO_UPDATE: "off",
		MINIO_BROWSER: "off",
	};
	const child = spawn(PROGRAM, ["server", "--quiet", "--address", address, join(directory, "data")], {
		env,
		stdio: "ignore",
	});
	const exited = once(child, "exit");
	const stop = async (): Promise<void> => {
		child.kill("SIGKILL");
		await exited;
		rmSync(directory, { recursive: true, force: true });
	};
	const url = `http://${address}`;
	while (child.exitCode === null && child.signalCode === null) {
		const list = await fetch(`${url}/`, { headers: signed("GET", new URL(url)) }).catch(() => undefined);
		if ((await list?.text())?.includes("<ListAllMyBucketsResult") === true) return { url, stop };
		await wait(realClock, 50);
	}
	await stop();
	// Somebody else may have taken the port.
	if (attempts > 1) return start(attempts - 1);
	throw new Error(`${PROGRAM} ended with ${child.exitCode}`);
}

/** Signature Version 4, without the code that is tested. */
function signed(method: string, { host, pathname, search }: URL): Record<string, string> {
	const time = new Date().toISOString().replace(/[-:]|\.\d+/g, "");
	const scope = [time.slice(0, 8), "us-east-1", "s3", "aws4_request"];
	const names = "host;x-amz-content-sha256;x-amz-date";
	const lines = `host:${host}\nx-amz-content-sha256:UNSIGNED-PAYLOAD\nx-amz-date:${time}\n`;
	const request = [method, pathname, search.slice(1), lines, names, "UNSIGNED-PAYLOAD"].join("\n");
	const text = ["AWS4-HMAC-SHA256", time, scope.join("/"), createHash("sha256").update(request).digest("hex")].join(
		"\n",
	);
	const hmac = (key: string | Buffer, data: string): Buffer => createHmac("sha256", key).update(data).digest();
	const signature = hmac(scope.reduce<string | Buffer>(hmac, `AWS4${PASSWORD}`), text).toString("hex");
	const authorization = `AWS4-HMAC-SHA256 Credential=${USER}/${scope.join("/")}, SignedHeaders=${names}, Signature=${signature}`;
	return { authorization, "x-amz-content-sha256": "UNSIGNED-PAYLOAD", "x-amz-date": time };
}

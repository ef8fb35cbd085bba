/**
 * Measures `spawnFn` on the worker thread of another node. This is `skein node` as a user starts it, and a program
 * without threads. Options: `transport` is `unix` or `tcp`. `task` is `add`, `echo` (an object of 1 KB), `echo any`
 * (the same object with the type `object`) or `take` (1 MB of floats).
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { createRuntime, type Runtime } from "skein";
import { add, echo, echoAny, lastOf } from "../functions.js";
import type { Caller, ContestantOptions } from "../harness/contestant.js";
import { floats, isOrder, MEGABYTE_OF_FLOATS, order } from "../samples.js";
import { createSocketDirectory } from "./socket-directory.js";
import { createTrustSettings } from "./trust-settings.js";

const skein = fileURLToPath(new URL("bin/skein.js", import.meta.resolve("skein/package.json")));
const functions = fileURLToPath(new URL("../functions.js", import.meta.url));

export async function open({ transport, task, trust }: ContestantOptions): Promise<Caller> {
	const directory = createSocketDirectory();
	const uri = transport === "tcp" ? "tcp://127.0.0.1:0" : `unix://${directory.path("node")}`;
	const { secret, tls, close } = await createTrustSettings(trust);
	const args = [...process.execArgv, skein, "node", "--entry", functions, "--transport", uri, "--threads", "1"];
	const env = {
		...process.env,
		...(secret && { SKEIN_SECRET: secret }),
		...(tls && { SKEIN_TLS_CA: tls.ca, SKEIN_TLS_CERT: tls.cert, SKEIN_TLS_KEY: tls.key }),
	};
	const node = spawn(process.execPath, args, { env, stdio: ["ignore", "ignore", "inherit", "ipc"] });
	const [{ ready }] = (await once(node, "message")) as [{ ready: string }];
	const runtime = await createRuntime({
		pool: { threads: 0 },
		discovery: { static: [ready] },
		...(secret && { secret }),
		...(tls && { tls }),
	});
	return {
		kind: "calls",
		...callsOf(String(task), runtime),
		close: async () => {
			await runtime.shutdown();
			const ended = once(node, "close");
			node.kill("SIGTERM");
			await ended;
			directory.close();
			close();
		},
	};
}

function callsOf(task: string, runtime: Runtime): Pick<Caller, "call" | "accepts"> {
	if (task === "echo") return { call: () => runtime.spawnFn(echo, order), accepts: isOrder };
	if (task === "echo any") return { call: () => runtime.spawnFn(echoAny, order), accepts: isOrder };
	if (task === "take") {
		const values = floats(MEGABYTE_OF_FLOATS);
		const last = values.at(-1);
		return { call: () => runtime.spawnFn(lastOf, values), accepts: (response) => response === last };
	}
	return { call: () => runtime.spawnFn(add, 1, 2), accepts: (response) => response === 3 };
}

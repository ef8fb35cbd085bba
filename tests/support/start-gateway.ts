/** Starts `skein gateway` with HTTP and gRPC, for a project whose functions are in `jobs.ts`. */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { CLI } from "./start-node.js";

export interface StartedGateway extends AsyncDisposable {
	readonly child: ChildProcess;
	/** Such as `http://127.0.0.1:8080`. */
	readonly origin: string;
	readonly grpc: string;
	/** What it has printed as errors and warnings so far. */
	errors(): string;
}

export async function startGateway(folder: string, env: NodeJS.ProcessEnv = {}, cli = CLI): Promise<StartedGateway> {
	const flags = ["--entry", "jobs.ts", "--expose", "my-app/*", "--http", "127.0.0.1:0", "--grpc", "127.0.0.1:0"];
	const child = fork(cli, ["gateway", ...flags, "--threads", "1"], {
		cwd: folder,
		env: { ...process.env, ...env },
		stdio: ["ignore", "ignore", "pipe", "ipc"],
	});
	let errors = "";
	child.stderr!.setEncoding("utf8").on("data", (piece: string) => {
		errors += piece;
	});
	const ended = once(child, "close");
	const [first] = await Promise.race([once(child, "message"), ended]);
	if (first?.ready === undefined) throw new Error(`the gateway did not start: ${errors}`);
	return {
		child,
		origin: first.ready,
		grpc: first.grpc,
		errors: () => errors,
		async [Symbol.asyncDispose]() {
			child.kill();
			await ended;
		},
	};
}

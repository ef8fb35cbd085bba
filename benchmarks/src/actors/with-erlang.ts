/** The workloads on Erlang/OTP. Options: `workload`, and `threads`, which is the number of its schedulers. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import type { ContestantOptions, Runner } from "../harness/contestant.js";

const SCRIPT = fileURLToPath(new URL("../../src/actors/erlang.escript", import.meta.url));

/** Undefined if Erlang is not installed. */
export function findErlangVersion(): string | undefined {
	const print = "io:put_chars(erlang:system_info(otp_release)), halt().";
	const { status, stdout } = spawnSync("erl", ["-noshell", "-eval", print], { encoding: "utf8", timeout: 30_000 });
	return status === 0 ? stdout : undefined;
}

export async function open({ workload, threads }: ContestantOptions): Promise<Runner> {
	const erlang = spawn("escript", [SCRIPT, String(workload)], {
		env: { ...process.env, ERL_FLAGS: `+S ${threads}:${threads}` },
		stdio: ["pipe", "pipe", "inherit"],
	});
	const ended = once(erlang, "close");
	const lines = createInterface({ input: erlang.stdout })[Symbol.asyncIterator]();
	const run = async (milliseconds: number): Promise<number> => {
		erlang.stdin.write(`${milliseconds}\n`);
		const { value = "" } = await lines.next();
		if (!/^\d+$/.test(value)) throw new Error(`Erlang has not answered with a number: ${value}`);
		return Number(value);
	};
	// Waits until the script is compiled.
	await run(0);
	return {
		kind: "runs",
		run,
		async close() {
			erlang.stdin.end();
			await ended;
		},
	};
}

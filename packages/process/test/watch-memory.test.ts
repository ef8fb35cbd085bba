// Tests that the check sees how much memory a real process group uses.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, it } from "vitest";
import { watchMemory } from "../src/program-limits.js";

it("says when a program and its children have more memory than allowed", async () => {
	const take = "const taken = Buffer.alloc(150e6, 1); console.log(taken.length); setInterval(() => taken, 1000)";
	const both = `"${process.execPath}" -e '${take}' & exec "${process.execPath}" -e '${take}'`;
	const child = spawn("sh", ["-c", both], { detached: true, stdio: ["ignore", "pipe", "inherit"] });
	let output = "";
	child.stdout.on("data", (piece) => {
		output += piece;
	});
	while (output.split("\n").length < 3) await once(child.stdout, "data");
	try {
		let isMore = false;
		const end = watchMemory(child.pid!, 600e6, () => {
			isMore = true;
		});
		await new Promise<void>((resolve) => watchMemory(child.pid!, 300e6, resolve));
		expect(isMore).toBe(false);
		end();
	} finally {
		process.kill(-child.pid!, "SIGKILL");
	}
});

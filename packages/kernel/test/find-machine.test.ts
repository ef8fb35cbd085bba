// Tests what a process in a container may use, with the files that Linux shows there.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { availableParallelism, tmpdir, totalmem } from "node:os";
import { dirname, join } from "node:path";
import { findMachine } from "@skein/kernel";
import { afterEach, describe, expect, it } from "vitest";

let root = "";
afterEach(() => rmSync(root, { recursive: true, force: true }));

function machineWith(files: Readonly<Record<string, string>>): ReturnType<typeof findMachine> {
	root = mkdtempSync(join(tmpdir(), "skein-machine-"));
	for (const [name, text] of Object.entries(files)) {
		mkdirSync(dirname(join(root, name)), { recursive: true });
		writeFileSync(join(root, name), `${text}\n`);
	}
	return findMachine(root);
}

const MiB = 2 ** 20;
const all = { cores: availableParallelism(), memory: totalmem() };

describe("the cores and the memory of a process", () => {
	it("are those of the machine without a control group", () => {
		expect(machineWith({})).toEqual(all);
	});

	it("are those that cgroup v2 allows, or a group around it", () => {
		const files = {
			"proc/self/cgroup": "0::/pods/one",
			"sys/fs/cgroup/pods/one/memory.max": "max",
			"sys/fs/cgroup/pods/one/cpu.max": "150000 100000",
			"sys/fs/cgroup/pods/memory.max": String(512 * MiB),
		};
		expect(machineWith(files)).toEqual({ cores: Math.min(all.cores, 1.5), memory: 512 * MiB });
	});

	it("are those of cgroup v1, even where the container sees the path of its group outside", () => {
		const files = {
			"proc/self/cgroup": "4:memory:/docker/0123\n2:cpu,cpuacct:/docker/0123\n0::/",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": String(256 * MiB),
			"sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us": "20000",
			"sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us": "100000",
		};
		expect(machineWith(files)).toEqual({ cores: 1, memory: 256 * MiB });
	});

	it("are not limited by the values that stand for no limit", () => {
		const files = {
			"proc/self/cgroup": "4:memory:/a\n1:cpu:/a",
			"sys/fs/cgroup/memory/a/memory.limit_in_bytes": "9223372036854771712",
			"sys/fs/cgroup/cpu/a/cpu.cfs_quota_us": "-1",
			"sys/fs/cgroup/cpu/a/cpu.cfs_period_us": "100000",
		};
		expect(machineWith(files)).toEqual(all);
	});
});

/** Measures programs that read a large file which nobody has cached, all from the same kind of server on this machine. */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import type { Entrant, Subject } from "../harness/subject.js";
import { SIZE, type Way } from "./read-file.js";

export const lacks = (program: string): string | undefined =>
	spawnSync(program, ["--version"]).error === undefined ? undefined : `${program} is not installed`;

const entrant = (name: string, way: Way): Entrant => ({ name, module: "files/read-file.js", options: { way } });

const common = { area: "files", measure: { kind: "throughput", inFlight: 1 }, bytesPerCall: SIZE } as const;
const printers = [entrant("curl", "curl"), entrant("rclone cat", "rcloneCat")];

const printing = (from: string, way: Way): Subject => ({
	...common,
	title: `a command prints 256 MiB, with its start; Skein reads from ${from}`,
	get missing() {
		return lacks("curl") ?? lacks("rclone");
	},
	ours: entrant("skein cat", way),
	against: printers,
});

export const fileSubjects: readonly Subject[] = [
	printing("the same web server", "catWeb"),
	printing("a node", "catNode"),
	{
		...common,
		title: "cp takes 256 MiB from a mounted bucket",
		get missing() {
			return process.getuid?.() === 0 && existsSync("/dev/fuse") ? lacks("rclone") : "mounts need root and /dev/fuse";
		},
		ours: entrant("skein mount", "mount"),
		against: [entrant("rclone mount, cache on disk", "rcloneCached"), entrant("rclone mount, no cache", "rcloneMount")],
	},
];

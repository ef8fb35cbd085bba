import { expect, it } from "vitest";
import { programFiles } from "../../src/find-names.js";

it.for(["ProcessContainer.js", "ProcessContainerFork.js", "ProcessContainerForkBun.js"])(
	"under pm2's %s, the entry is the script that it loads, but not in a child process",
	(wrapper) => {
		process.env.pm_exec_path = import.meta.filename;
		process.argv[1] = `/pm2/lib/${wrapper}`;
		expect([...programFiles()]).toEqual([import.meta.url]);
		process.argv[1] = "/child.js";
		expect([...programFiles()]).not.toContain(import.meta.url);
	},
);

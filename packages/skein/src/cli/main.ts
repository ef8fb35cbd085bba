/** The `skein` command. It finds the subcommand, and prints Skein's own errors without a stack. */
import { allowStandIns } from "@skein/codec";
import { isSkeinError, nearestName, SKEIN_VERSION } from "@skein/kernel";
import { describeError } from "../internal/error-entry.js";
import "../internal/services.js";
import { HelpRequest, UsageError } from "./parse-flags.js";
import { completeWrites, confirmWrites, handleOutputErrors } from "./standard-output.js";
import { formatValue, print, printError } from "./terminal.js";

interface Command {
	/** Imports the command's modules only when it runs, because loading them takes longer than most commands do. */
	readonly run: (args: string[]) => Promise<number>;
	readonly help: readonly [typicalArguments: string, summary: string];
}

/** The commands, grouped and ordered as `skein --help` lists them. */
const GROUPS: Readonly<Record<string, Readonly<Record<string, Command>>>> = {
	"Start here": {
		init: {
			run: async (args) => (await import("./init-command.js")).initCommand(args),
			help: ["[file]", "add a runnable example to this project"],
		},
		run: {
			run: async (args) => (await import("./run-command.js")).runCommand(args),
			help: ["app.ts [--nodes 3] [--dashboard]", "run a program, optionally on local nodes"],
		},
		call: {
			run: async (args) => (await import("./call-command.js")).callCommand(args),
			help: ["my-app/fib 30", "call a function on a running node"],
		},
		tasks: {
			run: async (args) => (await import("./task-commands.js")).tasksCommand(args),
			help: ["[--state waiting] [--watch]", "list recent calls and their outcomes"],
		},
		logs: {
			run: async (args) => (await import("./task-commands.js")).logsCommand(args),
			help: ["[--follow] [--task id]", "print the logs of tasks"],
		},
		top: {
			run: async (args) => (await import("./top-command.js")).topCommand(args),
			help: ["", "show the busiest nodes and functions, live"],
		},
		config: {
			run: async (args) => (await import("./config-commands.js")).configCommand(args),
			help: ["", "show the settings and where each comes from"],
		},
	},
	Cluster: {
		node: {
			run: async (args) => (await import("./node-command.js")).nodeCommand(args),
			help: ["[--entry app.ts] [--seed uri]", "run one node until it is stopped"],
		},
		nodes: {
			run: async (args) => (await import("./nodes-command.js")).nodesCommand(args),
			help: ["", "list the nodes of the cluster"],
		},
		cluster: {
			run: async (args) => (await import("./cluster-command.js")).clusterCommand(args),
			help: ["start|status|chaos|stop|…", "manage a test cluster on this machine"],
		},
		gateway: {
			run: async (args) => (await import("./gateway-command.js")).gatewayCommand(args),
			help: ["--entry jobs.ts", "expose functions over HTTP, gRPC and MCP"],
		},
		exec: {
			run: async (args) => (await import("./exec-command.js")).execCommand(args),
			help: ["[--gpu 1] -- python3 train.py", "run a command on a node, as if it ran here"],
		},
		profile: {
			run: async (args) => (await import("./profile-command.js")).profileCommand(args),
			help: ["[--seconds 10] [--node a]", "write a CPU profile of the cluster's threads"],
		},
		actors: {
			run: async (args) =>
				args[0] === undefined || args[0].startsWith("-")
					? (await import("./inventory-commands.js")).actorsCommand(args)
					: (await import("./stored-actors-command.js")).storedActorsCommand(args),
			help: ["[show|export|import|delete]", "list active actors, or manage stored states"],
		},
		channels: {
			run: async (args) => (await import("./inventory-commands.js")).channelsCommand(args),
			help: ["", "list channels with their fill level and drops"],
		},
		objects: {
			run: async (args) => (await import("./inventory-commands.js")).objectsCommand(args),
			help: ["", "list shared values and kept results"],
		},
		place: {
			run: async (args) => (await import("./placement-commands.js")).placeCommand(args),
			help: ["--dry-run [--gpu 1]", "show where a call would be scheduled, and why"],
		},
		explain: {
			run: async (args) => (await import("./placement-commands.js")).explainCommand(args),
			help: ["<task>", "explain a task's placement, or why it waits"],
		},
		label: {
			run: async (args) => (await import("./change-commands.js")).labelCommand(args),
			help: ["<node> key=value|key-", "add or remove a node label"],
		},
		taint: {
			run: async (args) => (await import("./change-commands.js")).taintCommand(args),
			help: ["<node> key=value:Effect|key-", "add or remove a node taint"],
		},
		cordon: {
			run: async (args) => (await import("./change-commands.js")).cordonCommand(args),
			help: ["<node>", "stop scheduling new calls on a node"],
		},
		uncordon: {
			run: async (args) => (await import("./change-commands.js")).uncordonCommand(args),
			help: ["<node>", "resume scheduling calls on a node"],
		},
		drain: {
			run: async (args) => (await import("./drain-command.js")).drainCommand(args),
			help: ["<node> [--grace 30s]", "cordon a node, move its actors, and wait for its calls"],
		},
		certs: {
			run: async (args) => (await import("./certs-command.js")).certsCommand(args),
			help: ["init|issue <name>", "create a CA and TLS certificates"],
		},
		access: {
			run: async (args) => (await import("./config-commands.js")).accessCommand(args),
			help: ["test --identity <name> …", "check a request against the access rules"],
		},
	},
	Workflows: {
		durable: {
			run: async (args) => (await import("./durable-command.js")).durableCommand(args),
			help: ["list|show|retry|replay|…", "inspect and manage workflow runs"],
		},
	},
	Files: {
		ls: {
			run: async (args) => (await import("./file-commands.js")).listCommand(args),
			help: ["skein://node/dir", "list the files that a node serves"],
		},
		cat: {
			run: async (args) => (await import("./file-commands.js")).catCommand(args),
			help: ["skein://node/dir/file", "print a file"],
		},
		cp: {
			run: async (args) => (await import("./copy-command.js")).copyCommand(args),
			help: ["[-r] <from>… <to>", "copy files to and from nodes and object stores"],
		},
		mount: {
			run: async (args) => (await import("./mount-commands.js")).mountCommand(args),
			help: ["skein://node/dir /mnt/dir", "mount a remote directory"],
		},
		warm: {
			run: async (args) => (await import("./mount-commands.js")).warmCommand(args),
			help: ["skein://node/dir", "prefetch files into the mount cache"],
		},
		volumes: {
			run: async (args) => (await import("./volumes-command.js")).volumesCommand(args),
			help: ["docker|csi", "serve mounts as Docker or Kubernetes volumes"],
		},
		manifest: {
			run: async (args) => (await import("./file-commands.js")).manifestCommand(args),
			help: ["skein://node/dir", "print hashes that let readers verify files"],
		},
		split: {
			run: async (args) => (await import("./file-commands.js")).splitCommand(args),
			help: ["file:path [--parts 4+2]", "split a file into erasure-coded parts"],
		},
	},
	Build: {
		build: {
			run: async (args) => (await import("./build-command.js")).buildCommand(args),
			help: ["[--executable app.ts]", "compile the project, or pack it into one file"],
		},
		check: {
			run: async (args) => (await import("./build-command.js")).checkCommand(args),
			help: ["[--accept]", "check function contracts against skein.lock"],
		},
	},
};

const COMMANDS: Readonly<Record<string, Command>> = Object.assign({}, ...Object.values(GROUPS));

function usage(): string {
	const synopsis = ([name, { help }]: [string, Command]): string => `${name} ${help[0]}`;
	const width = Math.max(...Object.entries(COMMANDS).map((command) => synopsis(command).length));
	return [
		"usage: skein <command> [options]",
		...Object.entries(GROUPS).flatMap(([title, commands]) => [
			`\n${title}:`,
			...Object.entries(commands).map((command) => `  ${synopsis(command).padEnd(width)}  ${command[1].help[1]}`),
		]),
		"",
		"skein <command> --help  shows the options of a command",
		"skein --version         prints the release",
	].join("\n");
}

async function main([name = "--help", ...args]: string[]): Promise<number> {
	if (name === "--help" || name === "-h") {
		print(usage());
		return 0;
	}
	if (name === "--version") {
		print(SKEIN_VERSION);
		return 0;
	}
	const command = Object.hasOwn(COMMANDS, name) ? COMMANDS[name] : undefined;
	if (command === undefined) {
		const nearest = nearestName(name, Object.keys(COMMANDS));
		throw new UsageError(
			`there is no command "${name}"${nearest === undefined ? "" : `; did you mean "${nearest}"?`}\n\n${usage()}`,
		);
	}
	// Commands and nodes load none of the user's modules in this thread, but forward and show their values.
	allowStandIns();
	try {
		return await command.run(args);
	} catch (error) {
		if (!(error instanceof HelpRequest)) throw error;
		print(error.message);
		return 0;
	}
}

for (const stream of [process.stdout, process.stderr]) completeWrites(stream);
handleOutputErrors();

try {
	process.exitCode = await main(process.argv.slice(2));
	if (process.exitCode === 0) confirmWrites(process.stdout);
} catch (error) {
	const plain = error instanceof UsageError || isSkeinError(error);
	printError(plain ? describeError(error as Error) : formatValue(error));
	process.exitCode = 2;
}
// The channel to a parent process would keep this one alive. By now all work is done, or has failed.
if (process.connected) process.disconnect!();

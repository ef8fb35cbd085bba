/** The `skein` command. It finds the subcommand, and prints Skein's own errors without a stack. */
import { isSkeinError, nearestName, SKEIN_VERSION } from "@skein/kernel";
import { describeError } from "../internal/error-entry.js";
import "../internal/services.js";
import { UsageError } from "./parse-flags.js";

/** A command loads only its own modules, because they take longer than the work of most commands. */
const COMMANDS: Readonly<Record<string, { run: (args: string[]) => Promise<number>; does: string }>> = {
	init: {
		run: async (args) => (await import("./init-command.js")).initCommand(args),
		does: "init [file]                                          adds an example that runs to this project",
	},
	run: {
		run: async (args) => (await import("./run-command.js")).runCommand(args),
		does: "run app.ts [--nodes 3] [--dashboard] [--transport unix|tcp|memory|nats://…]  a program, with nodes beside it",
	},
	exec: {
		run: async (args) => (await import("./exec-command.js")).execCommand(args),
		does: "exec [--gpu 1] [--memory 4Gi] -- python3 train.py      a program on some node, as if it ran here",
	},
	node: {
		run: async (args) => (await import("./node-command.js")).nodeCommand(args),
		does: "node [--entry f] [--transport uri] [--seed uri]        one node, until it is told to stop",
	},
	nodes: {
		run: async (args) => (await import("./nodes-command.js")).nodesCommand(args),
		does: "nodes [--seed uri] [--json]                           what the cluster looks like now",
	},
	tasks: {
		run: async (args) => (await import("./task-commands.js")).tasksCommand(args),
		does: "tasks [--function name] [--state waiting] [--watch]    what programs have called, and what became of it",
	},
	logs: {
		run: async (args) => (await import("./task-commands.js")).logsCommand(args),
		does: "logs [--follow] [--node a] [--task id]                 what tasks write, on nodes that keep it",
	},
	top: {
		run: async (args) => (await import("./top-command.js")).topCommand(args),
		does: "top [--seed uri]                                      the busiest nodes and functions, each second anew",
	},
	profile: {
		run: async (args) => (await import("./profile-command.js")).profileCommand(args),
		does: "profile [--seconds 10] [--node a]                      write a CPU profile of all threads of the cluster",
	},
	actors: {
		run: async (args) => (await import("./inventory-commands.js")).actorsCommand(args),
		does: "actors [--class Cart] [--watch]                        the actors that live, and the messages that wait",
	},
	channels: {
		run: async (args) => (await import("./inventory-commands.js")).channelsCommand(args),
		does: "channels [--watch] [--json]                            how full channels are, their messages, waits and drops",
	},
	objects: {
		run: async (args) => (await import("./inventory-commands.js")).objectsCommand(args),
		does: "objects [--json]                                      shared values and kept results, and who keeps them",
	},
	gateway: {
		run: async (args) => (await import("./gateway-command.js")).gatewayCommand(args),
		does: "gateway --entry jobs.ts [--http 127.0.0.1:8080]        functions for those that are no nodes",
	},
	place: {
		run: async (args) => (await import("./placement-commands.js")).placeCommand(args),
		does: "place --dry-run [--gpu n] [--label k=v] [--seed uri]  where a call would go now, and why",
	},
	explain: {
		run: async (args) => (await import("./placement-commands.js")).explainCommand(args),
		does: "explain <task> [--seed uri]                           why a task runs where it runs, or why it waits",
	},
	taint: {
		run: async (args) => (await import("./change-commands.js")).taintCommand(args),
		does: "taint <node> key=value:Effect | key-                  keep calls away from a running node",
	},
	label: {
		run: async (args) => (await import("./change-commands.js")).labelCommand(args),
		does: "label <node> key=value | key-                         what calls may ask for",
	},
	cordon: {
		run: async (args) => (await import("./change-commands.js")).cordonCommand(args),
		does: "cordon <node>, uncordon <node>                        no new calls go there, or they do again",
	},
	uncordon: { run: async (args) => (await import("./change-commands.js")).uncordonCommand(args), does: "" },
	drain: {
		run: async (args) => (await import("./change-commands.js")).drainCommand(args),
		does: "drain <node> [--grace 30s]                            cordon it, and wait until nothing runs there",
	},
	cluster: {
		run: async (args) => (await import("./cluster-command.js")).clusterCommand(args),
		does: "cluster start --nodes 10 | status | inject | chaos | stop  nodes on this machine, to try things with",
	},
	call: {
		run: async (args) => (await import("./call-command.js")).callCommand(args),
		does: "call my-app/fib 30 [--seed uri]                       call a function of a running node",
	},
	mount: {
		run: async (args) => (await import("./mount-commands.js")).mountCommand(args),
		does: "mount skein://node/folder /mnt/folder [--seed uri]    a folder of a node, for every program",
	},
	volumes: {
		run: async (args) => (await import("./volumes-command.js")).volumesCommand(args),
		does: "volumes docker|csi [--seed uri]                       mounts for containers of Docker or Kubernetes",
	},
	warm: {
		run: async (args) => (await import("./mount-commands.js")).warmCommand(args),
		does: "warm skein://node/folder [--seed uri]                 fetches files into the cache that mounts use",
	},
	ls: {
		run: async (args) => (await import("./file-commands.js")).listCommand(args),
		does: "ls skein://node/folder [--long] [--seed uri]          the files that a node offers",
	},
	cat: {
		run: async (args) => (await import("./file-commands.js")).catCommand(args),
		does: "cat skein://node/folder/path [--seed uri]             prints a file of a node, as it comes",
	},
	cp: {
		run: async (args) => (await import("./file-commands.js")).copyCommand(args),
		does: "cp from … to [-r] [--seed uri]                        copies files to and from nodes and stores",
	},
	config: {
		run: async (args) => (await import("./config-commands.js")).configCommand(args),
		does: "config [--config file]                                what is configured here, and where each value comes from",
	},
	manifest: {
		run: async (args) => (await import("./file-commands.js")).manifestCommand(args),
		does: "manifest skein://node/folder/path [--key file]         the hashes of a file, by which readers check it",
	},
	split: {
		run: async (args) => (await import("./file-commands.js")).splitCommand(args),
		does: "split file:path --parts 4+2 --out folder              parts of a file, of which any 2 may be lost",
	},
	access: {
		run: async (args) => (await import("./config-commands.js")).accessCommand(args),
		does: "access test --identity name call my-app/fib           whether the rules allow it, and which",
	},
	certs: {
		run: async (args) => (await import("./certs-command.js")).certsCommand(args),
		does: "certs init | issue node-a                             certificates by which nodes know each other",
	},
	durable: {
		run: async (args) => (await import("./durable-command.js")).durableCommand(args),
		does: "durable list | show | retry | cancel | replay            calls that are stored",
	},
	build: {
		run: async (args) =>
			(await import("./with-types.js")).withTypes(async () =>
				(await import("./project-commands.js")).buildCommand(args),
			),
		does: "build [--project tsconfig.json] [--explain]             JavaScript, declarations and skein.manifest.json",
	},
	check: {
		run: async (args) =>
			(await import("./with-types.js")).withTypes(async () =>
				(await import("./project-commands.js")).checkCommand(args),
			),
		does: "check [--accept]                                     hold the functions against skein.lock",
	},
};

const usage = (): string =>
	[
		"usage: skein <command>",
		"",
		...Object.values(COMMANDS)
			.filter(({ does }) => does !== "")
			.map(({ does }) => `  ${does}`),
		"",
		"skein <command> --help says more",
		"skein --version prints the release",
	].join("\n");

async function main([name = "--help", ...args]: string[]): Promise<number> {
	if (name === "--help" || name === "-h") {
		console.log(usage());
		return 0;
	}
	if (name === "--version") {
		console.log(SKEIN_VERSION);
		return 0;
	}
	const command = Object.hasOwn(COMMANDS, name) ? COMMANDS[name] : undefined;
	if (command === undefined) {
		const nearest = nearestName(name, Object.keys(COMMANDS));
		throw new UsageError(
			`there is no command "${name}"${nearest === undefined ? "" : `; did you mean "${nearest}"?`}\n\n${usage()}`,
		);
	}
	return command.run(args);
}

// Whoever reads the output may stop reading early, as `head` does.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
	if (error.code !== "EPIPE") throw error;
	process.exit();
});

try {
	process.exitCode = await main(process.argv.slice(2));
} catch (error) {
	const plain = error instanceof UsageError || isSkeinError(error);
	console.error(plain ? describeError(error as Error) : error);
	process.exitCode = 2;
}
// The channel to a parent process would keep this one alive. By now all work is done, or has failed.
if (process.connected) process.disconnect();

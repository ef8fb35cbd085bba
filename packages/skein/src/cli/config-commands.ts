/** `skein config` and `skein access test` say what follows from the configuration. They contact no node. */
import { type AccessRule, decideAccess, explainConfig, loadConfig, type Operation } from "@skein/runtime/config";
import { configFlags, parseFlags, UsageError, wholeNumber } from "./parse-flags.js";
import { printTable } from "./printing.js";
import { print, printJson } from "./terminal.js";

const CONFIG_USAGE = "usage: skein config [options]";
const CONFIG_FLAGS = {
	...configFlags(),
	json: { type: "boolean", help: "print JSON" },
} as const;

/** `skein config` prints what is configured here, and where each value comes from. */
export async function configCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, CONFIG_FLAGS, CONFIG_USAGE);
	if (positionals.length > 0) throw new UsageError(`unexpected "${positionals[0]}"\n${CONFIG_USAGE}`);
	const settings = await explainConfig({ file: flags.config as string | undefined });
	if (flags.json === true) printJson(settings, "\t");
	else if (settings.length === 0) print("nothing is configured here, so every setting has its default");
	else printTable(settings.map(({ key, value, from }) => ({ key, value, from })));
	return 0;
}

const ACCESS_USAGE = `usage: skein access test --identity <name> call my-app/fib [options]
       skein access test --identity <name> use files | use files/data[:write] | change | read`;

const ACCESS_FLAGS = {
	identity: { type: "string", help: "the name in a certificate, such as spiffe://acme/web" },
	priority: { type: "string", help: "priority of the call" },
	gpu: { type: "string", help: "number of GPUs that the call requests" },
	taint: { type: "string", multiple: true, help: "key of a taint on the node; repeatable" },
	...configFlags(),
} as const;

/**
 * `skein access test` says whether the rules of the configuration allow an operation for a peer, and which rule decides.
 */
export async function accessCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, ACCESS_FLAGS, ACCESS_USAGE);
	const [test, verb, what, ...rest] = positionals;
	const { identity } = flags;
	if (test !== "test" || identity === undefined || rest.length > 0) throw new UsageError(ACCESS_USAGE);
	const { access } = await loadConfig({ file: flags.config as string | undefined });
	const operation = {
		...readOperation(verb, what),
		priority: wholeNumber(flags.priority, "priority"),
		gpus: wholeNumber(flags.gpu, "gpu"),
		taints: (flags.taint ?? []) as string[],
	};
	const { allowed, why } = decide(access, identity as string, operation);
	print(`${allowed ? "allowed" : "refused"}: ${why}`);
	return allowed ? 0 : 1;
}

const decide = (rules: readonly AccessRule[] | undefined, identity: string, operation: Operation) =>
	rules === undefined
		? { allowed: true, why: "there are no access rules, so every peer that can connect may do everything" }
		: decideAccess(rules, identity, operation);

function readOperation(verb: string | undefined, what: string | undefined): Operation {
	if (verb === "call" && what !== undefined) return { verb, what };
	if (verb === "use" && what !== undefined) {
		const [, service, part, write] = /^([^/]*)\/(.*?)(:write)?$/s.exec(what) ?? [];
		if (service === undefined || part === undefined) return { verb, what };
		return { verb, what: service, part, isWrite: write !== undefined };
	}
	if ((verb === "change" || verb === "read") && what === undefined) return { verb };
	throw new UsageError(ACCESS_USAGE);
}

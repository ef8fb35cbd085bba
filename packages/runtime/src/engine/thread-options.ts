/** Collects the options with which the threads of a runtime start. */

import { resolve } from "node:path";
import { findGlobalFlag } from "@skein/kernel";
import type { ThreadHostOptions } from "@skein/pool";
import { hasFoundNames } from "@skein/registry";
import { filesForThreads } from "../config/extensions.js";
import type { ResolvedConfig } from "../config/resolved-config.js";
import { getBarFlag } from "../map/progress-flag.js";
import { ThreadArguments } from "./thread-arguments.js";

/** @param program the URLs of the files whose statements no thread runs */
export function threadOptions(
	{ node, pool, functions, streams, logs, log, built, showArguments, programArgs, program: entries }: ResolvedConfig,
	program: ReadonlySet<string>,
	check: ThreadArguments = new ThreadArguments(program),
): ThreadHostOptions {
	return {
		threads: pool.threads,
		tasks: pool.tasks,
		entry: new URL("../thread/thread-entry.js", import.meta.url),
		opening: {
			node: node.name,
			slicedEntry: [...program].join(" "),
			functions,
			streams,
			logs,
			tasks: pool.tasks,
			// The node can show only the arguments that pass through it.
			direct:
				pool.direct === false || showArguments === true
					? undefined
					: { stopGrace: node.stopGrace, replaceBlocked: pool.replaceBlocked },
			logLevel: log?.level,
			logTarget: log?.file === undefined ? undefined : { file: resolve(log.file), rotate: log.rotate },
			extensions: filesForThreads(),
			built,
			barFlag: getBarFlag(),
			...loader(built !== undefined),
		},
		// The command line of `skein node` is not that of a program.
		programArgs() {
			const args = programArgs?.() ?? (entries === undefined ? process.argv.slice(2) : []);
			if (pool.threads === 0 || isOwnThread()) return { args: [] };
			return args instanceof Promise ? args.then((known) => check.allow(known)) : check.allow(args);
		},
		openHere: isOwnThread() ? openHere : undefined,
		...(pool.resourceLimits === undefined ? {} : { resourceLimits: pool.resourceLimits }),
	};
}

/** `skein/vitest` and `skein/jest` set this. */
const isOwnThread = (): boolean => findGlobalFlag("skein.ownThread") === true;

/** This is imported only when it is needed, because most programs use threads. */
const openHere: NonNullable<ThreadHostOptions["openHere"]> = async (opening) => {
	const module = await import(new URL("../thread/open-main-channel.js", import.meta.url).href);
	return module.openMainChannel(opening);
};

function loader(isWanted: boolean): { loader: string; loaderActive: boolean } {
	const active = findGlobalFlag("skein.register");
	return {
		loader: active ?? import.meta.resolve("@skein/macros/register"),
		loaderActive: isWanted || active !== undefined || hasFoundNames(),
	};
}

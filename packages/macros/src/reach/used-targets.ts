/** Decides whether functions use what a set-up changes. */
import { dirname } from "node:path";
import { usedGlobals } from "../slice/globals.js";
import { freeNames, importSource, type SliceUnit } from "../slice/slice-unit.js";
import type { SyntaxNode } from "../source/syntax-node.js";
import { findInstalled, withDependencies } from "./installed-packages.js";
import { packageOf, type Target } from "./set-up-targets.js";
import type { UsedCode } from "./used-code.js";

/** A setting of one of these modules of Node.js matters to all that connect. */
const NETWORK = /^node:(?:dns|net|tls|https?)$/;
const AGENT_CLIENTS = ["node:http", "node:https", "axios", "got", "node-fetch", "superagent", "needle", "request"];
const FETCH_CLIENTS = ["global:fetch", "undici", "ky", "ofetch"];

export function usedTargets(code: readonly UsedCode[]): ReadonlySet<Target> {
	return new Set(
		code.flatMap(({ module, units, nodes }): Target[] => {
			const kept = units.filter(({ node }) => nodes.includes(node));
			const closures = nodes.filter((node) => !kept.some((unit) => unit.node === node));
			const text = nodes.map(({ start, end }) => module.code.slice(start, end)).join("\n");
			const onDemand = [...text.matchAll(/\b(?:import|require)\(\s*["']([^"']+)["']/g)].map((match) => match[1]!);
			const sources = [...kept.flatMap((unit) => importSource(unit) ?? []), ...onDemand];
			const globals = usedGlobals([...kept, ...closures.map(asUnit)], units);
			return [...nodes, ...sources.map(packageOf), ...[...globals].map((name) => `global:${name}`)];
		}),
	);
}

const isPackage = (target: Target): target is string => typeof target === "string" && /^[@\w][^:]*$/.test(target);

/** Returns a test that says whether a used package depends on the copy of a package that a file imports. */
export function createDependencyTest(
	used: ReadonlySet<Target>,
	root: string,
): (target: Target, file: string) => boolean {
	let reached: ReadonlySet<string> | undefined;
	return (target, file) => {
		const copy = isPackage(target) ? findInstalled(target, dirname(file)) : undefined;
		if (copy === undefined) return false;
		reached ??= withDependencies([...used].filter(isPackage), dirname(root));
		return reached.has(copy);
	};
}

const asUnit = (node: SyntaxNode): Pick<SliceUnit, "node" | "needs"> => ({ node, needs: freeNames(node) });

/** @param name what the set-up calls or assigns */
export function isUsed(target: Target, name: string, used: ReadonlySet<Target>): boolean {
	if (used.has(target)) return true;
	const usesAny = (clients: readonly string[]): boolean => clients.some((one) => used.has(one));
	if (name === "setGlobalDispatcher") return usesAny(FETCH_CLIENTS);
	if (typeof target !== "string" || !NETWORK.test(target)) return false;
	if (target.startsWith("node:http")) return usesAny(AGENT_CLIENTS);
	// Connections look names up through the operating system, not through these servers.
	return name !== "setServers" && usesAny(["node:net", "node:tls", ...AGENT_CLIENTS, ...FETCH_CLIENTS]);
}

/**
 * Determines which nodes run an earlier release of an actor's class during a rolling update. Releases have no numbers, so there are two rules:
 *
 * U1  a node is outdated if another one offers all its methods of the class, and more. So is a node that offers none: it could load the
 *     class, but callers would not find its methods there.
 * U2  of the remaining nodes, those with the same code of the class are one release. The release whose oldest node started last is the
 *     newest. So a rollback counts as an update, and one old node that restarts does not.
 */
import { hashText, isClusterNode, type NodeView, realDate } from "@skein/kernel";
import { type ActorClass, realmFunctions } from "@skein/registry";

export interface Release {
	/** A hash of the code of the class and of its base classes. */
	readonly code: number;
	/** When the node started, in milliseconds since 1970 by its own clock. */
	readonly startedAt: number;
}

/** Describes the release of this node. */
export function releaseOf(of: ActorClass): Release {
	let code = "";
	for (let at: unknown = of; typeof at === "function"; at = Object.getPrototypeOf(at))
		code += Function.prototype.toString.call(at);
	return { code: hashText(code.replace(/\s/g, "")), startedAt: realDate() - process.uptime() * 1_000 };
}

type Offers = ReadonlySet<string> | typeof realmFunctions;
type Candidate = Pick<NodeView, "name" | "instance" | "address" | "draining" | "functions" | "taints" | "threads">;

/** The methods of each class, by the functions that a node offers. Such a list only grows. */
const cache = new WeakMap<Offers, { readonly size: number; readonly methods: Map<string, readonly string[]> }>();

/**
 * Returns the names of the outdated nodes. Only a node that may host the actor can make another one outdated.
 * @param nodes this node, and then the others
 * @param entry the id of the class
 * @param releases by instance. U2 ignores nodes that are missing
 */
export function outdatedNodes(
	nodes: readonly Candidate[],
	entry: string,
	releases: ReadonlyMap<string, Release>,
): string[] {
	const known = offersOf(nodes, entry).filter(({ node }) => isClusterNode(node));
	const open = known.filter(({ node }) => isOpen(node));
	const maxMethods = Math.max(0, ...open.map(({ methods }) => methods.length));
	const lacksMethods = (own: readonly string[]): boolean =>
		own.length < maxMethods &&
		open.some(({ methods }) => methods.length > own.length && own.every((id) => methods.includes(id)));
	const outdated = new Set(known.filter(({ methods }) => lacksMethods(methods)).map(({ node }) => node));
	const remaining = nodes.filter((node) => isClusterNode(node) && !outdated.has(node));
	return [...outdated, ...startedEarlier(remaining, releases)].map(({ name }) => name);
}

/** Returns the names of the methods of the class that some node or program offers, and that one does not. */
export function missingMethods(nodes: readonly Candidate[], entry: string, name: string): string[] {
	const known = offersOf(nodes, entry);
	const own = known.find(({ node }) => node.name === name)?.methods ?? [];
	// A node without any may load the class when it is needed, or the macro has not processed it.
	const missing = own.length === 0 ? [] : known.flatMap(({ methods }) => methods.filter((id) => !own.includes(id)));
	return [...new Set(missing)].map((id) => id.slice(entry.length + 1));
}

/** Whether this process knows methods of the class by their own ids. */
export const knowsMethods = (entry: string): boolean => methodsOf(realmFunctions, entry).length > 0;

const isOpen = ({ draining, taints, threads }: Candidate): boolean => !draining && taints.length === 0 && threads > 0;

function startedEarlier(nodes: readonly Candidate[], releases: ReadonlyMap<string, Release>): Candidate[] {
	const known = nodes.flatMap((node) => {
		const release = releases.get(node.instance ?? "");
		return release === undefined ? [] : [{ node, ...release }];
	});
	const firstStarts = new Map<number, number>();
	for (const { code, startedAt } of known)
		firstStarts.set(code, Math.min(startedAt, firstStarts.get(code) ?? startedAt));
	const newest = Math.max(...known.filter(({ node }) => isOpen(node)).map(({ code }) => firstStarts.get(code)!));
	return known.filter(({ code }) => firstStarts.get(code)! < newest).map(({ node }) => node);
}

function offersOf(nodes: readonly Candidate[], entry: string): { node: Candidate; methods: readonly string[] }[] {
	return nodes.flatMap((node, at) => {
		const offers = at === 0 ? realmFunctions : node.functions;
		return offers === undefined ? [] : [{ node, methods: methodsOf(offers, entry) }];
	});
}

function methodsOf(offers: Offers, entry: string): readonly string[] {
	const size = "list" in offers ? offers.list.length : offers.size;
	if (cache.get(offers)?.size !== size) cache.set(offers, { size, methods: new Map() });
	const { methods } = cache.get(offers)!;
	if (!methods.has(entry)) {
		const ids = "list" in offers ? offers.list.map(({ id }) => id) : [...offers];
		methods.set(
			entry,
			ids.filter((id) => id.startsWith(`${entry}#`)),
		);
	}
	return methods.get(entry)!;
}

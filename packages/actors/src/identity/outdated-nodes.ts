/**
 * Tells which nodes run an earlier release of an actor's class during a rolling update. Releases have no order that nodes could compare,
 * so this compares methods: a node is outdated if another one offers all its methods of the class, and more.
 */
import { isClusterNode, type NodeView } from "@skein/kernel";
import { realmFunctions } from "@skein/registry";

type Offers = ReadonlySet<string> | typeof realmFunctions;
type Candidate = Pick<NodeView, "name" | "address" | "draining" | "functions" | "taints" | "threads">;

/** The methods of each class, by the functions that a node offers. Such a list only grows. */
const cache = new WeakMap<Offers, { readonly size: number; readonly methods: Map<string, readonly string[]> }>();

/**
 * Returns the names of the outdated nodes. A node that may not take the actor makes no other one outdated.
 * @param nodes this node, and then the others
 * @param entry the id of the class
 */
export function outdatedNodes(nodes: readonly Candidate[], entry: string): string[] {
	const known = nodes.flatMap((node, at) => {
		const offers = at === 0 ? realmFunctions : node.functions;
		const methods = offers === undefined || !isClusterNode(node) ? [] : methodsOf(offers, entry);
		// A node without any may load the class when it is needed, or the macro has not processed it.
		return methods.length === 0 ? [] : [{ node, methods }];
	});
	const open = known.filter(({ node }) => !node.draining && node.taints.length === 0 && node.threads > 0);
	const most = Math.max(0, ...open.map(({ methods }) => methods.length));
	const isOutdated = (own: readonly string[]): boolean =>
		own.length < most &&
		open.some(({ methods }) => methods.length > own.length && own.every((id) => methods.includes(id)));
	return known.filter(({ methods }) => isOutdated(methods)).map(({ node }) => node.name);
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

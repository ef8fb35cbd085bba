/** Registers references as a kind of value, so that they can be arguments and results of functions and of actors. */
import { findFunction } from "@skein/registry";
import { registerValueKind, ValueNotReady } from "@skein/runtime/seam";
import { learnClass } from "./actor-call.js";
import { createRef, findRemote, RemoteActor } from "./actor-refs.js";
import { IdentityActor } from "./identity/actor-of.js";
import { identityOf } from "./identity/identity.js";
import type { CallLimits } from "./message-limits.js";

type Parts = readonly [
	id: string,
	entry: string,
	module: string | undefined,
	streams: readonly string[],
	node: string,
	key: number,
	home: string,
	generation: number,
	/** Absent if the class sets none. Releases before 0.3.0 do not read it. */
	limits?: CallLimits,
];

registerValueKind<object>({
	tag: "skein.actor",
	is: (value) => findRemote(value) !== undefined,
	write(ref, out) {
		out.add(partsOf(findRemote(ref)!));
	},
	read(input) {
		const [id, entry, module, streams, node, key, home, generation, limits] = input.next() as Parts;
		const { fn } = learnClass(entry, module);
		if (identityOf(id) !== undefined) return createRef(new IdentityActor({ id, entry: fn, streams, limits }));
		const remote = new RemoteActor({ id, entry: fn, streams, limits });
		remote.settle({ node, key, home, generation });
		return createRef(remote);
	},
});

/** @throws ValueNotReady while the actor starts */
function partsOf({ id, entry, streams, limits, address: late, lastAddress, home, generation }: RemoteActor): Parts {
	const { id: name, module } = findFunction(entry)!;
	const more: [limits?: CallLimits] = limits === undefined ? [] : [limits];
	if (identityOf(id) !== undefined) return [id, name, module, streams, "", 0, "", 0, ...more];
	const { address } = late;
	if (address === undefined) throw new ValueNotReady("a reference to an actor that is still starting", late.known());
	// A reference to an actor that never started, or has ended, is valid: calls to it fail with the reason.
	const { node, key = 0 } = address instanceof Error ? (lastAddress ?? { node: home ?? "" }) : address;
	return [id, name, module, streams, node, key, home ?? "", generation, ...more];
}

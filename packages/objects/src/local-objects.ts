/** The objects on one node: its own ones, which others read, and copies of objects of others. */

import type { CurrentTask } from "@skein/runtime/seam";
import { LocalObject, type LocalObjectOptions } from "./local-object.js";
import type { ObjectAddress, ObjectOwner, ObjectView } from "./object-address.js";
import type { ObjectCapacity } from "./object-capacity.js";
import type { ArrivingBytes } from "./object-memory.js";
import { SpreadTree } from "./spread-tree.js";

export class LocalObjects {
	readonly rooms: ObjectCapacity;
	/** Results that callers may take over, by their ids. Taking one gives its bytes. */
	readonly offers = new Map<string, () => ArrivingBytes>();
	readonly #objects = new Map<string, LocalObject>();

	constructor(rooms: ObjectCapacity) {
		this.rooms = rooms;
	}

	/** @param own given for an object that somebody keeps here, and not for a copy */
	add(address: ObjectAddress, own: Pick<LocalObjectOptions, "owner" | "readers" | "used"> = {}): LocalObject {
		const object = new LocalObject({
			...own,
			address,
			rooms: this.rooms,
			onDrop: () => this.#objects.delete(address.id),
		});
		this.#objects.set(address.id, object);
		return object;
	}

	find(id: string): LocalObject | undefined {
		return this.#objects.get(id);
	}

	/** Describes those that are complete and belong to somebody. */
	async list(): Promise<readonly ObjectView[]> {
		const views = await Promise.all([...this.#objects.values()].map((object) => object.inspect()));
		return views.filter((view) => view !== undefined);
	}
}

/** Creates an object that belongs to the caller of a task. The caller is notified which other nodes have copies of it. */
export interface OwnObject {
	readonly id: string;
	/** Names the call whose result it is. */
	readonly of?: string | undefined;
	/** Releases before 0.3.0 do not say who they are. */
	readonly owner?: ObjectOwner | undefined;
	/** Shared memory in which threads record that they read the object. */
	readonly used?: Int32Array;
}

export const ownObject = (
	objects: LocalObjects,
	task: CurrentTask,
	{ id, of, owner = { node: task.node }, used }: OwnObject,
): LocalObject =>
	objects.add(
		{ id, node: task.node, ...(of !== undefined && { of }) },
		{ owner, ...(used && { used }), readers: new SpreadTree((change) => task.report(change)) },
	);

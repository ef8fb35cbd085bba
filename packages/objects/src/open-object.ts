/**
 * What a node does for its own threads and its own program: it keeps their objects, gives them the objects that they
 * read, and has the result of a task until the caller takes it over.
 */
import { SkeinError, untilAborted } from "@skein/kernel";
import { type CurrentTask, currentService, currentTask, distributed } from "@skein/runtime/seam";
import type { ObjectKeeper } from "./lend-object.js";
import type { LocalObject, OpenedObject } from "./local-object.js";
import { type OwnObject, ownObject } from "./local-objects.js";
import type { Reservation } from "./memory-budget.js";
import { type MemoryFile, OpenMemoryFile } from "./memory-file.js";
import { type ObjectAddress, type ObjectOwner, objectGone } from "./object-address.js";
import { ArrivingBytes, openPlace } from "./object-memory.js";

const origin = { module: import.meta.url, service: "objects" };

/** The object exists as long as this call runs. It reports the name of the node, and then which other nodes have copies. */
export const holdObject = distributed(
	{ id: "skein/objects/hold", ...origin },
	async (id: string, used: Int32Array, thread?: number, of?: string): Promise<void> => {
		const task = currentTask();
		const owner = { node: task.node, ...(thread !== undefined && { thread }) };
		const object = ownObject(currentService<ObjectKeeper>().objects, task, { id, of, used, owner });
		task.report(task.node);
		await untilAborted(task.signal);
		object.drop();
	},
);

/**
 * Gives the object its bytes. This is a call of its own, because the memory could not be freed as long as a call has it
 * among its arguments.
 */
export const fillObject = distributed(
	{ id: "skein/objects/fill", ...origin },
	async (id: string, place: SharedArrayBuffer | MemoryFile): Promise<void> => {
		const { objects } = currentService<ObjectKeeper>();
		const bytes = await reserveFor(openGiven(place), objects.rooms.take(place.byteLength));
		const object = objects.find(id);
		if (object === undefined) bytes.release();
		else object.hold(Promise.resolve(bytes));
	},
);

/**
 * Brings the object into the memory of this node, and then reports. It stays there as long as this call runs. Otherwise, when
 * more objects are wanted than fit, each could evict another one before its thread has opened it.
 */
export const pinObject = distributed(
	{ id: "skein/objects/pin", ...origin },
	async (of: ObjectAddress): Promise<void> => {
		const task = currentTask();
		const keeper = currentService<ObjectKeeper>();
		const opened = keeper.open(of, task.node);
		const unpin = keeper.objects.find(of.id)?.pin();
		try {
			await opened;
			task.report(true);
			await untilAborted(task.signal);
		} finally {
			unpin?.();
		}
	},
);

/** Like `openObject`, for an object that is in the memory of this node. Undefined for others. */
export const findObject = distributed(
	{ id: "skein/objects/find", ...origin },
	async (id: string): Promise<OpenedObject | undefined> => {
		const object = currentService<ObjectKeeper>().objects.find(id);
		return object?.isInMemory === true ? object.open() : undefined;
	},
);

/** Returns the memory that all threads of this node share. If the object is not here, it is fetched. */
export const openObject = distributed(
	{ id: "skein/objects/open", ...origin },
	async (of: ObjectAddress, withoutFile?: boolean): Promise<OpenedObject> => {
		const object = await currentService<ObjectKeeper>().open(of, currentTask().node);
		return object.open(withoutFile);
	},
);

/** Holds the result of a task until somebody has taken it over. It reports when that is possible. */
export const offerObject = distributed(
	{ id: "skein/objects/offer", ...origin },
	async (id: string, memory: SharedArrayBuffer | MemoryFile): Promise<void> => {
		const task = currentTask();
		const { objects } = currentService<ObjectKeeper>();
		// The thread has the file open until this task has reported.
		const bytes = await reserveFor(openGiven(memory), objects.rooms.waitFor(memory.byteLength, task.signal));
		const isTaken = new Promise<true>((resolve) => {
			objects.offers.set(id, () => {
				resolve(true);
				return bytes;
			});
		});
		task.report(true);
		const taken = await Promise.race([isTaken, untilAborted(task.signal)]);
		objects.offers.delete(id);
		if (taken === true) return;
		bytes.release();
		objects.rooms.freed();
	},
);

/** The object then exists as long as this call runs. It reports its size, and then which other nodes have copies. */
export const takeObject = distributed(
	{ id: "skein/objects/take", ...origin },
	async (id: string, of?: string, owner?: ObjectOwner): Promise<void> => {
		const task = currentTask();
		const object = takeOffer(task, { id, of, owner });
		await untilAborted(task.signal);
		object.drop();
	},
);

/** In a function of its own, because the variables of the long call would keep the bytes in memory when they are on disk. */
function takeOffer(task: CurrentTask, own: OwnObject): LocalObject {
	const { objects } = currentService<ObjectKeeper>();
	const bytes = objects.offers.get(own.id)?.();
	if (bytes === undefined) throw objectGone({ id: own.id, node: task.node });
	objects.offers.delete(own.id);
	const object = ownObject(objects, task, own);
	object.hold(Promise.resolve(bytes));
	task.report(bytes.byteLength);
	return object;
}

/** The thread that waits for this call has the file open, so it cannot be gone. @throws SKEIN_OBJECT_FULL */
function openGiven(place: SharedArrayBuffer | MemoryFile): SharedArrayBuffer | OpenMemoryFile {
	const given = openPlace(place);
	if (given !== undefined) return given;
	const message = `node ${currentTask().node} cannot open the memory of a shared object of ${place.byteLength} bytes, probably because its process has too many open files; free objects, close files, or raise the limit (ulimit -n)`;
	throw new SkeinError("SKEIN_OBJECT_FULL", message, { details: { size: place.byteLength } });
}

/** A file that gets no space is closed at once. */
async function reserveFor(
	given: SharedArrayBuffer | OpenMemoryFile,
	reservation: Promise<Reservation>,
): Promise<ArrivingBytes> {
	try {
		return new ArrivingBytes(given, await reservation);
	} catch (error) {
		if (given instanceof OpenMemoryFile) given.close();
		throw error;
	}
}

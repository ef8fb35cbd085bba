/** Serves other nodes that read this node's objects. */
import { untilAborted } from "@skein/kernel";
import { type CurrentTask, currentService, currentTask, distributed, type NodeService } from "@skein/runtime/seam";
import type { LocalObject } from "./local-object.js";
import type { LocalObjects } from "./local-objects.js";
import type { MemoryFile } from "./memory-file.js";
import type { ObjectView } from "./object-address.js";
import { type ObjectAddress, objectGone } from "./object-address.js";
import { describeSelf, type Neighbour, withFileOf } from "./pass-in-file.js";

const origin = { module: import.meta.url, service: "objects" };

/** The part of the service that its functions use. */
export interface ObjectKeeper extends NodeService {
	readonly objects: LocalObjects;
	nodes(): string[];
	/** Fetches the object if it is not here. @param here the name of this node */
	open(of: ObjectAddress, here: string): Promise<LocalObject>;
}

/** The first report to a reader. */
export interface Loan {
	readonly byteLength: number;
	/** The name of the node that sends the bytes. Undefined if the lender does. */
	readonly giver: string | undefined;
	/** Nodes of the same machine can use the bytes where they are. */
	readonly memory?: MemoryFile | undefined;
	/** Otherwise they can ask it for a file with the bytes. Releases before 0.3.0 do not send this. */
	readonly lender?: Neighbour | undefined;
}

/** Lasts as long as the reader may keep its copy. It reports the loan. */
export const lendObject = distributed(
	{ id: "skein/objects/lend", ...origin },
	async (id: string, reader: string): Promise<void> => {
		const task = currentTask();
		const object = currentService<ObjectKeeper>().objects.find(id);
		if (object?.isOwn !== true) throw objectGone({ id, node: task.node });
		await lend(object, reader, task);
	},
);

/** For a reader that cannot reach the node of the object. This node fetches the object, and lends its copy. */
export const passOnObject = distributed(
	{ id: "skein/objects/pass-on", ...origin },
	async (of: ObjectAddress, reader: string): Promise<void> => {
		const task = currentTask();
		await lend(await currentService<ObjectKeeper>().open(of, task.node), reader, task);
	},
);

async function lend(object: LocalObject, reader: string, task: CurrentTask): Promise<void> {
	const byteLength = await object.byteLength();
	const memory = await object.file();
	const lender = memory === undefined && object.isInMemory ? describeSelf() : undefined;
	task.report({ byteLength, giver: object.readers.join(reader), memory, lender } satisfies Loan);
	await Promise.race([untilAborted(task.signal), object.gone]);
	object.readers.leave(reader);
}

/** Returns bytes of an object that is here, or that is still arriving. */
export const giveBytes = distributed(
	{ id: "skein/objects/give", ...origin },
	async (id: string, start: number, end: number): Promise<Uint8Array> => {
		const object = currentService<ObjectKeeper>().objects.find(id);
		if (object === undefined) throw objectGone({ id, node: currentTask().node });
		return object.part(start, end);
	},
);

/** Writes an object into a file for a node of this machine. It reports the file, which exists as long as this call runs. */
export const giveFile = distributed({ id: "skein/objects/give-file", ...origin }, async (id: string): Promise<void> => {
	const task = currentTask();
	const object = currentService<ObjectKeeper>().objects.find(id);
	if (object?.isInMemory !== true) return;
	const [{ memory, start }, byteLength] = await Promise.all([object.open(), object.byteLength()]);
	if (!(memory instanceof SharedArrayBuffer)) return;
	await withFileOf(new Uint8Array(memory, start, byteLength), (file) => {
		task.report(file);
		return untilAborted(task.signal);
	});
});

/** Lists the objects that their owners keep on this node, for diagnostics. */
export const listObjects = distributed(
	{ id: "$skein/objects", ...origin },
	(): Promise<readonly ObjectView[]> => currentService<ObjectKeeper>().objects.list(),
);

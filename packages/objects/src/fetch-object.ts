/**
 * Fetches an object to this node. It gets a loan from the owner, which lasts as long as the object exists, and then the
 * bytes from the node that the loan names.
 *
 * F1  if another node does not send the bytes, the owner does.
 */
import type { JoinHandle } from "@skein/runtime";
import { type AddressedSpawns, callAt } from "@skein/runtime/seam";
import { inParts } from "./byte-parts.js";
import { giveBytes, giveFile, type Loan, lendObject, type ObjectKeeper, passOnObject } from "./lend-object.js";
import type { LocalObject } from "./local-object.js";
import { MIN_FILE_BYTES, OpenMemoryFile } from "./memory-file.js";
import { type ObjectAddress, objectGone } from "./object-address.js";
import type { ObjectCapacity } from "./object-capacity.js";
import { ArrivingBytes, expectBytes } from "./object-memory.js";
import { isNear, type PassedFile, readFileOf } from "./pass-in-file.js";

/**
 * The timeout for a part from a node other than the owner's. It is long, because giving up on a slow node would only
 * move its work to the owner.
 */
const TIMEOUT = "60s";

interface Lent extends Loan {
	/** The name of the owner's node, as this node sees it. */
	readonly owner: string;
	readonly life: JoinHandle<void>;
}

interface FetchOptions {
	readonly copy: LocalObject;
	readonly rooms: ObjectCapacity;
	/** The names of all nodes. */
	readonly nodes: readonly string[];
}

/**
 * Returns an object that is here, or fetches it. Its bytes have arrived then. @param here the name of this node
 * @throws SKEIN_OBJECT_GONE, SKEIN_OBJECT_FULL
 */
export async function openHere(
	keeper: Pick<ObjectKeeper, "objects" | "nodes">,
	of: ObjectAddress,
	here: string,
): Promise<LocalObject> {
	const { objects } = keeper;
	const known = objects.find(of.id);
	const object = known ?? objects.add(of);
	if (known === undefined)
		object.hold(fetchObject(of, here, { copy: object, rooms: objects.rooms, nodes: keeper.nodes() }));
	try {
		await object.open();
		return object;
	} catch (error) {
		// The next request tries again.
		if (known === undefined) object.drop();
		throw error;
	}
}

async function fetchObject(
	address: ObjectAddress,
	here: string,
	{ copy, rooms, nodes }: FetchOptions,
): Promise<ArrivingBytes> {
	const lent = await borrow(address, here, nodes);
	void copy.gone.then(() => lent.life.abort());
	const bytes = await reserveSpace(lent, rooms);
	const onEnd = (): void => {
		bytes.fail(objectGone(address));
		copy.drop();
	};
	lent.life.then(onEnd, onEnd);
	if (!bytes.isComplete)
		pull(address, lent, bytes).catch((error: unknown) => {
			bytes.fail(error);
			lent.life.abort();
		});
	return bytes;
}

/** @throws SKEIN_OBJECT_FULL, SKEIN_CODEC_LIMIT */
async function reserveSpace({ byteLength, memory }: Lent, rooms: ObjectCapacity): Promise<ArrivingBytes> {
	const reservation = await rooms.take(byteLength);
	try {
		// On the same machine, the bytes are here already.
		const file = memory && OpenMemoryFile.open(memory);
		return file === undefined ? expectBytes(byteLength, reservation) : new ArrivingBytes(file, reservation);
	} catch (error) {
		reservation.free();
		throw error;
	}
}

/**
 * If several nodes use the same name, others see them as `name`, `name#2` and so on. So all of them are tried. If none can
 * be reached, the node of the object's owner passes it on.
 */
async function borrow(address: ObjectAddress, here: string, nodes: readonly string[]): Promise<Lent> {
	const { id, node, owner } = address;
	const failures: unknown[] = [];
	const lender = async (
		name: string,
		request: (at: AddressedSpawns) => JoinHandle<void>,
	): Promise<Lent | undefined> => {
		const life = request(callAt({ node: name }, { background: true }));
		const { value, done } = await life.progress.next();
		if (done !== true) {
			const { giver, ...loan } = value as Loan;
			// Another node may have the same name as this one.
			return { ...loan, giver: giver === here ? undefined : giver, owner: name, life };
		}
		await life.then(undefined, (error: unknown) => void failures.push(error));
		return undefined;
	};
	for (const name of [node, ...nodes.filter((other) => other.startsWith(`${node}#`))]) {
		const lent = await lender(name, (at) => at.spawnFn(lendObject, id, here));
		if (lent !== undefined) return lent;
	}
	const passed =
		owner === undefined || owner === here || owner === node
			? undefined
			: await lender(owner, (at) => at.spawnFn(passOnObject, address, here));
	if (passed !== undefined) return passed;
	throw objectGone(address, failures[0]);
}

/** Resolves with false if the bytes have to go over the link. */
async function pullFromFile({ id }: ObjectAddress, lent: Lent, bytes: ArrivingBytes): Promise<boolean> {
	const { owner, lender, byteLength } = lent;
	if (byteLength <= MIN_FILE_BYTES || bytes.file !== undefined || !isNear(lender)) return false;
	const giving = callAt({ node: owner }).spawnFn(giveFile, id);
	// Its failure is not printed, because there is another way.
	void giving.outcome();
	try {
		const { value, done } = await giving.progress.next();
		if (done === true) return false;
		await readFileOf(lender, value as PassedFile, new Uint8Array(bytes.memory));
		bytes.advance(byteLength);
		return true;
	} catch {
		// This process may not open the file, or the other one has exited.
		return false;
	} finally {
		giving.abort();
	}
}

async function pull(address: ObjectAddress, lent: Lent, bytes: ArrivingBytes): Promise<void> {
	if (await pullFromFile(address, lent, bytes)) return;
	const { id } = address;
	const { owner, giver, byteLength } = lent;
	let from = giver;
	const request = async (start: number, end: number): Promise<Uint8Array> => {
		if (from !== undefined) {
			try {
				return await callAt({ node: from }, { timeout: TIMEOUT }).spawnFn(giveBytes, id, start, end);
			} catch {
				// F1: the node has gone, or has released its copy.
				from = undefined;
			}
		}
		try {
			return await callAt({ node: owner }).spawnFn(giveBytes, id, start, end);
		} catch (error) {
			throw objectGone(address, error);
		}
	};
	for await (const part of inParts(byteLength, request)) bytes.add(part);
}

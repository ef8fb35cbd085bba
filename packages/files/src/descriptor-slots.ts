/** The slots for the open files and connections of one thread. */
import { DescriptorSlots, type IdleTimer } from "@skein/kernel";

/** For files on this machine. Node's thread pool runs only four operations at a time, so more would not be faster. */
export const diskSlots = new DescriptorSlots(16);

const MAX_REQUESTS_PER_SERVER = 64;
const servers = new Map<string, DescriptorSlots>();

/** Runs a request. Each server has its own slots, so that one that hangs does not block the others. */
export async function withConnectionSlot<T>(
	url: string,
	idleTimer: IdleTimer,
	work: (idleTimer: IdleTimer) => Promise<T>,
): Promise<T> {
	const server = url.split("/", 3).join("/");
	const slots = servers.get(server) ?? new DescriptorSlots(MAX_REQUESTS_PER_SERVER);
	servers.set(server, slots);
	const heard = (): void => {
		idleTimer.heard();
		slots.recordProgress();
	};
	try {
		return await slots.use(() => work({ signal: idleTimer.signal, heard }), idleTimer);
	} finally {
		if (slots.isIdle) servers.delete(server);
	}
}

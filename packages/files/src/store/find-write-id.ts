/** Identifies the write that an object in a bucket came from. */
import { type Access, withSource } from "../with-source.js";
import { StoreSource } from "./store-source.js";

/** A rename preserves the id, unlike the ETag. Undefined unless the address is that of an object which Skein has written. */
export const findWriteId = (address: string, access: Access): Promise<string | undefined> =>
	withSource(address, access, async (source, idleTimer) =>
		source instanceof StoreSource ? ((await source.findObject(idleTimer))?.writeId ?? undefined) : undefined,
	);

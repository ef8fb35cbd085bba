/** Keeps the uploads and abortable renames that are in progress from replacing an object later. */
import { type Access, withSource } from "../with-source.js";
import { StoreWriting } from "./store-writing.js";
import type { UploadAborter } from "./upload-aborter.js";

/** Does nothing unless the address is in a bucket that lists its multipart uploads. */
export const abortUploads = (address: string, aborter: UploadAborter, access: Access): Promise<void> =>
	withSource(address, access, async ({ writing }, idleTimer) => {
		if (writing instanceof StoreWriting) await writing.abortUploads("", aborter, idleTimer);
	});

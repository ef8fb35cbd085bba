/** Writes to paths such as `/dev/stdout`. Replacing the file behind one would cut off all that is written to it later. */
import { fstatSync, writeFileSync } from "node:fs";
import { readlink, realpath } from "node:fs/promises";
import { basename, dirname, resolve } from "node:path";
import type { DraftPart, FileDraft } from "@skein/kernel";
import { asWriteError } from "../file-error.js";
import { stateOf } from "./local-paths.js";

const MAX_LINKS = 40;
const PART_BYTES = 1024 * 1024;

/** Undefined unless the path leads to a descriptor of this process for a regular file. */
export async function findDescriptorDraft(path: string, where: string): Promise<FileDraft | undefined> {
	const fd = await findDescriptor(path);
	if (fd === undefined || !fstatSync(fd, { bigint: true }).isFile()) return undefined;
	// It blocks, which keeps the parts in order.
	const write = async ({ bytes }: DraftPart): Promise<void> => {
		try {
			writeFileSync(fd, bytes);
		} catch (error) {
			throw asWriteError(error, where);
		}
	};
	return {
		partLength: () => PART_BYTES,
		write,
		store: (last) => write(last).then(() => stateOf(fstatSync(fd, { bigint: true }))),
		discard: async () => undefined,
	};
}

async function findDescriptor(path: string, links = 0): Promise<number | undefined> {
	// Whatever is not a readable link is written like any file, which reports its errors.
	const target = await readlink(path).catch(() => undefined);
	if (target === undefined || links === MAX_LINKS) return undefined;
	const directory = await realpath(dirname(path));
	return directory === `/proc/${process.pid}/fd`
		? Number(basename(path))
		: findDescriptor(resolve(directory, target), links + 1);
}

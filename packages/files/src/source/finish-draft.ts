/** Makes a complete draft the content of its local file: by a rename, or for some edits in place. */
import * as fs from "node:fs/promises";
import { dirname } from "node:path";
import { pathKey, retryWhileOpen, syncDirectory } from "@skein/kernel";
import { fileError, writeConflict } from "../file-error.js";
import { type Edit, editInPlace, withSize } from "./edit-in-place.js";
import { commitDraft, identityOf, writeInto } from "./local-drafts.js";
import { findState, ignoring, type Stats, statOf, versionOf } from "./local-paths.js";
import { keepLateAppends, refuseOpenDatabase } from "./local-writers.js";

/** Idempotent. @throws ESTALE if another writer has changed the file */
export async function finishDraft(edit: Edit): Promise<Stats> {
	const { draft, target, last, where } = edit;
	const size = await writeInto(draft, last);
	if (size !== undefined && size !== last.offset + last.bytes.length) throw draftLost(where);
	// Each attempt checks the version, because the program that has the file open may change it.
	const replace = () => retryWhileOpen(() => replaceFile(edit, size !== undefined));
	const stored = await withLock(target, async () => {
		if (edit.isEdit !== true) return replace();
		await refuseOpenDatabase(target, where);
		return (await editInPlace(edit)) ?? keepLateAppends(target, where, replace);
	});
	await syncDirectory(dirname(target));
	return stored;
}

export const draftLost = (where: string): Error =>
	fileError("ESTALE", `${where} was not stored, because its temporary file was removed`);

async function replaceFile({ draft, target, last, where, ...ticket }: Edit, hasDraft: boolean): Promise<Stats> {
	const current = await findState(target);
	// If the draft is already in place, this is a retry of a call whose response was lost.
	if (current === undefined || identityOf(current) !== ticket.identity) {
		if (!hasDraft) throw draftLost(where);
		const isSame = (current === undefined ? null : versionOf(current)) === ticket.replaces;
		if (!isSame || !(await commitDraft(draft, target, current === undefined))) throw writeConflict(where);
	}
	await fs.rm(draft, { force: true });
	if (ticket.mode !== undefined) await fs.chmod(target, ticket.mode & 0o777).catch(ignoring("EPERM", "ENOTSUP"));
	// Another program may have appended already, and the next edit must not discard that.
	return withSize(await statOf(target), last.offset + last.bytes.length);
}

const locks = new Map<string, Promise<unknown>>();

/** Keeps other writers in this thread from replacing the file between the version check and the rename. */
export function withLock<T>(target: string, work: () => Promise<T>): Promise<T> {
	const key = pathKey(target);
	const result = (locks.get(key) ?? Promise.resolve()).then(work, work);
	locks.set(key, result);
	return result.finally(() => locks.get(key) === result && locks.delete(key));
}

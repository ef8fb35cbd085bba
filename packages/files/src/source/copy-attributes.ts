/** Copies the ACL and the extended attributes of a file to the draft that replaces it. That needs Linux and the package `koffi`. */
import { promisify } from "node:util";
import { lazySystemCalls, warnOnce } from "@skein/kernel";

const ACL = "system.posix_acl_access";
/** The kernel's limit for a value, and for the list of names. */
const MAX_BYTES = 64 * 1024;

/** Each returns -1 if it fails. They are asynchronous, because the file may be on a network, or in a mount that this thread serves. */
const attributeCalls = lazySystemCalls(({ declare }) => {
	const bind = (declaration: string) =>
		promisify(declare(declaration).async) as (...args: unknown[]) => Promise<number>;
	return {
		list: bind("intptr_t listxattr(const char *, void *, size_t)"),
		get: bind("intptr_t getxattr(const char *, const char *, void *, size_t)"),
		set: bind("int fsetxattr(int, const char *, void *, size_t, int)"),
		remove: bind("int fremovexattr(int, const char *)"),
	};
});

/** Other attributes, such as capabilities, are meant for the old content. */
export async function copyAttributes(from: string, draft: number): Promise<void> {
	const calls = attributeCalls();
	if (calls === undefined) return;
	const buffer = Buffer.allocUnsafeSlow(MAX_BYTES);
	const listed = await calls.list(from, buffer, MAX_BYTES);
	// The file system has none, or the file is gone.
	if (listed < 0) return;
	const names = buffer.toString("utf8", 0, listed).split("\0");
	const kept = names.filter((name) => name.startsWith("user."));
	// The ACL comes last, because it may forbid writes. Without one, the draft must not keep the default of its directory.
	if (names.includes(ACL)) kept.push(ACL);
	else await calls.remove(draft, ACL);
	for (const name of kept) {
		const length = await calls.get(from, name, buffer, MAX_BYTES);
		if (length < 0 || (await calls.set(draft, name, buffer, length, 0)) < 0)
			warnOnce(
				`${from} loses its attribute ${name} when it is replaced, because it could not be copied`,
				undefined,
				name,
			);
	}
}

/** Says what an error of PostgreSQL or of `pg` means for the workflow store. */
import { type ErrorCode, errorMessage, isSkeinError, SkeinError, withoutStack } from "@skein/kernel";
import { storeAt, unreachable } from "@skein/kernel/database-client";
import { findStoreFault } from "../store-fault.js";

/** A deadlock, or a row that another transaction has inserted first. The transaction is run again. */
export const isConflict = (error: unknown): boolean => ["40P01", "40001", "23505"].includes(codeOf(error));

/** Whether the server has rejected a statement and is still connected, so that the transaction cannot have committed. */
export const isRejected = (error: unknown): boolean =>
	(error as { readonly severity?: unknown } | undefined)?.severity === "ERROR" && !codeOf(error).startsWith("08");

/** No message has the password. */
export function storeError(address: string, error: unknown): SkeinError {
	if (isSkeinError(error)) return error;
	const code = codeOf(error);
	const store = storeAt(address, "durable.store");
	const details = { key: "durable.store" };
	// The error of `URL` has the whole address, so it is not passed on.
	if (code === "ERR_INVALID_URL" || error instanceof URIError) {
		const message = "durable.store is not a valid address: percent-encode the special characters of its password";
		return withoutStack(new SkeinError("SKEIN_CONFIG_INVALID", message, { details }));
	}
	// A server removes its Unix socket when it stops. A missing certificate has the same code.
	if (Object(error).syscall === "connect") return unreachable(address, error, "durable.store");
	const reason = errorMessage(error);
	const isFromServer = error instanceof Error && "severity" in error;
	const known = KNOWN.find(([codes, pattern]) => codes.test(code) || pattern?.test(reason));
	if (known === undefined && (!isFromServer || OUTAGES.test(code)))
		return findStoreFault(error) ?? unreachable(address, error, "durable.store");
	const [, , kind, advice] = known ?? UNEXPECTED;
	return withoutStack(new SkeinError(kind, `${store} cannot be used: ${reason}; ${advice}`, { cause: error, details }));
}

/** Lost connections, shutdowns, timeouts, conflicts, a lack of connections or memory, read-only servers and I/O errors. */
const OUTAGES = /^(?:08|57|40|53|55P03|25P0[34]|25006|58|23505)/;

type Known = readonly [codes: RegExp, words: RegExp | undefined, kind: ErrorCode, advice: string];

/** PgBouncer and `pg` give no specific codes, so their errors are known by their words. */
const KNOWN: readonly Known[] = [
	[/^53100/, undefined, "SKEIN_DURABLE_FULL", "free some space on the server"],
	[/^54/, /invalid memory alloc request/, "SKEIN_DURABLE_TOO_LARGE", "store less in a run"],
	[
		/^(?:28|3D000)/,
		/authentication failed|no such (?:database|user)|^SASL: |SSL required/,
		"SKEIN_CONFIG_INVALID",
		"check the user, password, database and `sslmode` in durable.store",
	],
	[
		/^42501/,
		undefined,
		"SKEIN_CONFIG_INVALID",
		"create the tables with `skein durable schema`, and grant the rights that docs/POSTGRES.md lists",
	],
	[
		/^(?:42P01|3F000)/,
		undefined,
		"SKEIN_CONFIG_INVALID",
		"restore its tables, or drop its schema and restart this process",
	],
	[
		/CERT|^UNABLE_TO_VERIFY|^ENOENT/,
		/does not support SSL/,
		"SKEIN_CONFIG_INVALID",
		"check `sslmode` and `sslrootcert` in durable.store",
	],
];

const UNEXPECTED: Known = [
	/^/,
	undefined,
	"SKEIN_CONFIG_INVALID",
	"it needs PostgreSQL 12 or later, with the tables of `skein durable schema`",
];

const codeOf = (error: unknown): string => String((error as { readonly code?: unknown } | undefined)?.code ?? "");

/** Loads the client of a database, which people install only if they use that database. */
import { withoutLogin } from "./contract/transport.js";
import { errorMessage, SkeinError, withoutStack } from "./skein-error.js";

/**
 * In milliseconds. After a failover, or when a NAT has forgotten it, a connection stays open and never responds. It is then
 * closed, and the next request opens another. This is less than the default timeout of an actor's call.
 */
export const RESPONSE_TIMEOUT_MS = 20_000;
export const CONNECT_TIMEOUT_MS = 5_000;
/** The idle time before TCP keep-alive probes start. They keep a NAT's entry alive, and find a server that is gone. */
export const KEEP_ALIVE_DELAY_MS = 5_000;

/** The setting that has the address of a store. */
export type StoreSetting = "actors.store" | "durable.store";

/** Names a store in a message, without its login. */
export const storeAt = (address: string, key: StoreSetting): string =>
	`the ${key === "actors.store" ? "actor" : "workflow"} store at ${withoutLogin(address)}`;

/** @throws SKEIN_CONFIG_INVALID that names the package if it is missing */
export async function loadClient<T>(name: string, address: string, key: StoreSetting = "actors.store"): Promise<T> {
	try {
		return (await import(name)) as T;
	} catch (error) {
		const { code, message } = error as NodeJS.ErrnoException;
		if (code !== "ERR_MODULE_NOT_FOUND" || !message.includes(`'${name}'`)) throw error;
		const what = `${storeAt(address, key)} needs the package ${name}: \`npm install ${name}\``;
		throw withoutStack(new SkeinError("SKEIN_CONFIG_INVALID", what, { cause: error, details: { key } }));
	}
}

/** Reports which store does not respond, because errors of clients often do not. */
export function unreachable(address: string, cause: unknown, key: StoreSetting = "actors.store"): SkeinError {
	const [error = cause] = cause instanceof AggregateError ? (cause.errors as unknown[]) : [];
	const message = `${storeAt(address, key)} is not responding: ${errorMessage(error)}`;
	return new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", message, { cause });
}

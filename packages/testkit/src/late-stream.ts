/** A JetStream stream in the state in which a NATS server reports it, but does not store its messages yet. */

/** The part of a connection of the NATS client that is needed. */
interface Requester {
	request(subject: string, payload: string, options: { timeout: number }): Promise<unknown>;
}

/**
 * Adds a stream that gets its subjects only after a request has failed. Until the result is disposed of, that may be a request of this
 * connection or of one that is opened later.
 */
export async function addLateStream(connection: Requester, name: string, subjects: string[]): Promise<Disposable> {
	const prototype: Requester = Object.getPrototypeOf(connection);
	const { request } = prototype;
	const configure = (action: string, listensTo: string[]): Promise<unknown> => {
		const config = JSON.stringify({ name, subjects: listensTo, allow_direct: true, allow_rollup_hdrs: true });
		return request.call(connection, `$JS.API.STREAM.${action}.${name}`, config, { timeout: 60_000 });
	};
	await configure("CREATE", ["elsewhere"]);
	prototype.request = async function (...args) {
		try {
			return await request.apply(this, args);
		} catch (error) {
			await configure("UPDATE", subjects);
			throw error;
		}
	};
	return { [Symbol.dispose]: () => void Object.assign(prototype, { request }) };
}

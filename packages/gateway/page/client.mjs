// Calls the functions of a program from a web page, or from any other program that has `fetch`. Its types are in
// `client.d.mts`.

/** The error of a failed call. Its properties are those of the gateway's response: `status`, `code`, `pointer`, `retryable`. */
export class SkeinError extends Error {
	/** @param {{ detail: string, name?: string }} problem */
	constructor({ name, ...problem }) {
		super(problem.detail);
		Object.assign(this, problem, { name: name ?? "SkeinError" });
	}
}

/**
 * Writes values that JSON cannot represent in the form that the gateway reads. @this {any} @param {string} key @param
 * {unknown} written
 */
function inJson(key, written) {
	const value = this[key];
	if (typeof value === "bigint") return String(value);
	if (value instanceof Map || value instanceof Set) return [...value];
	if (value instanceof ArrayBuffer) return Array.from(new Uint8Array(value));
	if (ArrayBuffer.isView(value) && !(value instanceof DataView)) return Array.from(/** @type {any} */ (value));
	return written;
}

/**
 * @param {string} [origin] the gateway's origin; default: the origin of this module
 * @param {{ signal?: AbortSignal, key?: string }} [options] the signal ends all calls; a gateway with keys wants one
 */
export function connect(origin = new URL(import.meta.url).origin, { signal, key } = {}) {
	/** @param {string} id @param {unknown[]} args @param {AbortSignal} [leaving] */
	async function post(id, args, leaving = signal) {
		const response = await fetch(new URL(`/call/${encodeURI(id)}`, origin), {
			method: "POST",
			headers: { "content-type": "application/json", ...(key && { authorization: `Bearer ${key}` }) },
			body: JSON.stringify(args, inJson),
			signal: leaving,
		});
		if (response.ok) return response;
		throw new SkeinError(await response.json());
	}
	return {
		/** @param {string} id @param {...unknown} args */
		async call(id, ...args) {
			return (await post(id, args)).json();
		},
		/** Leaving the loop stops the function. @param {string} id @param {...unknown} args */
		async *stream(id, ...args) {
			const leaving = new AbortController();
			const leave = () => leaving.abort(signal?.reason);
			signal?.addEventListener("abort", leave);
			try {
				if (signal?.aborted) leave();
				const response = await post(id, args, leaving.signal);
				const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
				let text = "";
				for (let next = await reader.read(); !next.done; next = await reader.read()) {
					const events = (text + next.value).split("\n\n");
					text = events.pop();
					for (const event of events) {
						const [, name, data] = /^(?:event: (\w+)\n)?data: (.*)$/.exec(event) ?? [];
						if (name === "error") throw new SkeinError(JSON.parse(data));
						if (name === "end") return JSON.parse(data);
						if (data !== undefined) yield JSON.parse(data);
					}
				}
				throw new SkeinError({ detail: "the connection ended before the stream did", retryable: true });
			} finally {
				signal?.removeEventListener("abort", leave);
				leaving.abort();
			}
		},
	};
}

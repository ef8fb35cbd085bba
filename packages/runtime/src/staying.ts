import { KeepAlive } from "@skein/kernel";

/** Keeps the process alive until the promise has settled. */
export async function staying<T>(promise: Promise<T>): Promise<T> {
	const alive = new KeepAlive();
	alive.hold();
	try {
		return await promise;
	} finally {
		alive.close();
	}
}

/** A test that has timed out never disposes of its simulation, which would fail all later tests of the process. */
import { findGlobalFlag } from "@skein/kernel";

/** Calls `release` once: when the returned function is called, or when the current test times out. */
export function releaseAtTimeout(release: (hasTimedOut: boolean) => void): () => void {
	const signal = findGlobalFlag("skein.test")?.signal;
	let isReleased = false;
	const end = (hasTimedOut: boolean): void => {
		if (isReleased) return;
		isReleased = true;
		signal?.removeEventListener("abort", onTimeout);
		release(hasTimedOut);
	};
	const onTimeout = (): void => end(true);
	signal?.addEventListener("abort", onTimeout);
	return () => end(false);
}

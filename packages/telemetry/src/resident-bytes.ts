/** Measures the resident memory of this process. */

let latest = 0;

/** Linux needs a free file descriptor for this. Without one, the last measurement stands. */
export function residentBytes(): number {
	try {
		latest = process.memoryUsage.rss();
	} catch {
		// A scrape or an open dashboard must not end the process.
	}
	return latest;
}

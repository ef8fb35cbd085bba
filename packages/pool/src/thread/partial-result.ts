/** At a shutdown, a function may return early because its signal has fired. Some do so on purpose, so the result stands. */
const warned = new Set<string>();

/** @param id a function that has read its signal, and has returned after a shutdown fired it */
export function warnOfPartialResult(id: string): void {
	if (id.startsWith("skein/") || warned.has(id)) return;
	warned.add(id);
	process.emitWarning(
		`${id} returned after the shutdown of its node had fired its signal, and its caller gets that result as a success; if the function stops early, let it throw with signal.throwIfAborted()`,
		"SkeinWarning",
	);
}

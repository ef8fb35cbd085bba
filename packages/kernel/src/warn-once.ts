/** Bounds the memory and the output of a program whose data ends up in the messages. */
const MAX_WARNINGS_PER_CODE = 200;

const warned = new Map<string | undefined, Set<string>>();

/** Emits one warning for each code and key in each thread. */
export function warnOnce(message: string, code?: string, key = message): void {
	const keys = warned.get(code) ?? new Set();
	if (keys.has(key) || keys.size >= MAX_WARNINGS_PER_CODE) return;
	warned.set(code, keys.add(key));
	process.emitWarning(message, { type: "SkeinWarning", code });
}

/** Bounds the memory and the output of a program whose data ends up in the messages. */
const MAX_WARNINGS = 200;

const warned = new Set<string>();

/** Emits each message once in each thread. */
export function warnOnce(message: string, code?: string): void {
	if (warned.has(message) || warned.size >= MAX_WARNINGS) return;
	warned.add(message);
	process.emitWarning(message, { type: "SkeinWarning", code });
}

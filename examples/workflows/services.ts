/** Stands in for a bank, a hotel or a mail server. Like a real one, it ignores a request whose idempotency key it has seen. */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { currentStep } from "skein/durable";

const LEDGER = process.env.LEDGER ?? ".skein/ledger";

/** Call it in a step. */
export async function request(what: string): Promise<string> {
	const { key, signal } = currentStep();
	await pause(150, undefined, { signal });
	mkdirSync(LEDGER, { recursive: true });
	if (!existsSync(`${LEDGER}/${key}`)) writeFileSync(`${LEDGER}/${key}`, what);
	await pause(150, undefined, { signal });
	return what;
}

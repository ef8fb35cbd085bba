/** Warns when a client calls a workflow, which then is not durable. Exposing one is valid, because signals need that. */
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { decodeText, warnOnce } from "@skein/kernel";
import { workflowsInSource } from "@skein/macros/types";
import type { RegisteredFunction } from "@skein/registry";

/** By the URL of their module. */
const workflows = new Map<string, readonly string[]>();

export function warnOfWorkflow({ id, module }: RegisteredFunction): void {
	if (module === undefined) return;
	if (!workflows.has(module)) workflows.set(module, readWorkflows(module));
	if (!workflows.get(module)!.includes(id)) return;
	warnOnce(
		`a client has called the workflow ${id} as a plain function, so no run is stored and nothing resumes it after a crash; expose a function that starts it with durable().spawnFn`,
		"SKEIN_DURABLE_OUTSIDE",
	);
}

function readWorkflows(module: string): readonly string[] {
	try {
		const file = fileURLToPath(module);
		return workflowsInSource(file, decodeText(readFileSync(file)));
	} catch {
		// A deployment may have neither the source nor the parser, and the call needs neither.
		return [];
	}
}

/** Finds workflows by their syntax. Without a compiler, the steps of functions that they call are not seen. */
import { nearestPackage } from "../project/nearest-package.js";
import { scanSource } from "../scan-source.js";
import { readWorkflow } from "./read-workflow.js";

/** The ids of the module's distributed functions that have steps, sleeps or signals. @param file an absolute path */
export function workflowsInSource(file: string, code: string): readonly string[] {
	if (!code.includes("skein/durable")) return [];
	const { name: packageName, folder: packageDirectory } = nearestPackage(file);
	const scanned = scanSource({ code, file, packageName, packageDirectory, leavesStrays: true });
	if (scanned === undefined) return [];
	const source = { engine: { declarationOf: () => undefined }, moduleOf: () => scanned.module };
	return scanned.functions
		.filter(({ fn }) => readWorkflow(source, { file, span: fn }).asks.some(({ group }) => group !== "call"))
		.map(({ id }) => id);
}

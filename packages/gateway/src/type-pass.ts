/** The thread in which a TypeScript compiler reads the types of the functions in entry files and their imports. */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { parentPort, workerData } from "node:worker_threads";
import { withCompiler } from "@skein/macros";
import type { TypePassResult } from "./find-types.js";

/** The nearest tsconfig.json may configure module resolution. */
function nearestConfig(directory: string): string {
	const file = join(directory, "tsconfig.json");
	return existsSync(file) || directory === dirname(directory) ? file : nearestConfig(dirname(directory));
}

const reply = (value: TypePassResult): void => parentPort!.postMessage(value);

try {
	const files = workerData as string[];
	const { createTsMorphEngine, describeProject, describeUnregistered, manifestOf } = await withCompiler(
		() => import("@skein/macros/project"),
	);
	const directory = dirname(files[0]!);
	const engine = createTsMorphEngine({ config: nearestConfig(directory), files });
	const described = describeProject(engine).flatMap((file) => [
		...file.functions,
		...describeUnregistered(engine, file),
	]);
	reply({ functions: manifestOf(described, directory).functions });
} catch (error) {
	reply({ failure: (error as Error).message });
}

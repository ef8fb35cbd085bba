/** Finds the versions of the installed package and of the program. */
import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";

interface Manifest {
	readonly name?: string;
	readonly version?: string;
}

let found: string | undefined;
let program: Manifest | undefined;

/** Returns "unknown" if a bundler has put this code into another package. */
export function version(): string {
	const { name = "", version: own } = nearest(new URL(".", import.meta.url));
	found ??= (/^(@skein\/|skein$)/.test(name) ? own : undefined) ?? "unknown";
	return found;
}

/** The name and the version in the package.json of the directory in which the program was started, or above it. */
export function versionOfProgram(): Manifest {
	if (program === undefined) {
		const { name, version: own } = nearest(new URL(`${pathToFileURL(process.cwd())}/`));
		program = own === undefined ? {} : { version: own, ...(name !== undefined && { name }) };
	}
	return program;
}

function nearest(directory: URL): Manifest {
	try {
		return JSON.parse(readFileSync(new URL("package.json", directory), "utf8"));
	} catch {
		const above = new URL("..", directory);
		return above.href === directory.href ? {} : nearest(above);
	}
}

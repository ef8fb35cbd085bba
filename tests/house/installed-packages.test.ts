// Tests what package managers check when people install Skein. `npm run installs` asks the package managers themselves.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { minVersion, satisfies } from "semver";
import { expect, it } from "vitest";
import { repository } from "./planted-tree.js";

interface Locked {
	/** Package managers skip the package on other processors. */
	readonly cpu?: readonly string[];
	readonly engines?: { readonly node?: string };
	readonly hasInstallScript?: boolean;
	readonly dependencies?: Readonly<Record<string, string>>;
	readonly optionalDependencies?: Readonly<Record<string, string>>;
}

const { packages }: { packages: Record<string, Locked> } = JSON.parse(
	readFileSync(join(repository, "package-lock.json"), "utf8"),
);

/** The packages that are installed with Skein, by their directories. Those that users add themselves are not among them. */
function installed(folder = "", found = new Map<string, Locked>()): Map<string, Locked> {
	const { dependencies, optionalDependencies } = packages[folder]!;
	for (const name of Object.keys({ ...dependencies, ...optionalDependencies })) {
		let around = folder;
		while (!(join(around, "node_modules", name) in packages) && around !== "") {
			around = around.slice(0, Math.max(0, around.lastIndexOf("/node_modules/")));
		}
		const path = join(around, "node_modules", name);
		const next = packages[path];
		if (next === undefined || next.cpu?.includes("wasm32") || found.has(path)) continue;
		installed(path, found.set(path, next));
	}
	return found;
}

it("every package that is installed with Skein accepts the versions of Node that Skein accepts, and runs no script", () => {
	const oldest = minVersion(packages[""]!.engines!.node!)!;
	const all = [...installed()];
	expect(all.length).toBeGreaterThan(5);
	for (const [folder, { engines, hasInstallScript }] of all) {
		expect(satisfies(oldest, engines?.node ?? "*"), `${folder} accepts Node ${oldest}`).toBe(true);
		expect(hasInstallScript, `${folder} runs a script when it is installed`).toBeUndefined();
	}
});

it("the package itself has no script that package managers run or warn of", () => {
	const { scripts } = JSON.parse(readFileSync(join(repository, "node_modules/skein/package.json"), "utf8"));
	for (const name of ["preinstall", "install", "postinstall", "prepare"]) expect(scripts).not.toHaveProperty(name);
});

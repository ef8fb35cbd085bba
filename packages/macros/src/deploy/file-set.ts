/** A set of files and installed packages, with the symbolic links that lead to them. In a copy of it, imports resolve as they do here. */
import { existsSync, lstatSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { decodeText, withSlashes } from "@skein/kernel";

type Names = Readonly<Record<string, unknown>>;

export interface PackageManifest {
	readonly name?: string;
	readonly libc?: string | readonly string[];
	readonly dependencies?: Names;
	readonly optionalDependencies?: Names;
	readonly peerDependencies?: Names;
	readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>;
}

/** The parts of Skein's package that run. */
const SKEIN_PARTS = ["package.json", "LICENSE", "bin", "dist"];
const INSIDE_PACKAGE = /\/node_modules\/(?!.*\/node_modules\/)(?:@[^/]+\/)?[^@/][^/]*\//;
/** The compiler reads its `lib.*.d.ts` when it runs. */
const UNUSED = /^(?!lib\.).*\.d\.[cm]?ts(?:\.map)?$|^\.git$/;

/**
 * Nested packages are added only if something depends on them. But a package may publish a `dist/node_modules`, which
 * no manifest lists.
 */
const isUnused = (directory: string, name: string): boolean =>
	name === "node_modules" ? !INSIDE_PACKAGE.test(withSlashes(directory)) : UNUSED.test(name);

export class FileSet {
	/** Real paths. */
	readonly files = new Set<string>();
	/** The real target of each link. */
	readonly links = new Map<string, string>();
	/** The real directories that were added whole. */
	readonly directories = new Set<string>();
	readonly #packages = new Set<string>();

	/** Adds the links in a path that exists, and returns the real path. */
	follow(path: string): string {
		if (dirname(path) === path) return path;
		const last = join(this.follow(dirname(path)), basename(path));
		if (!lstatSync(last).isSymbolicLink()) return last;
		const target = realpathSync(last);
		this.links.set(last, target);
		return target;
	}

	/** Adds a file, or all files below a directory. Returns the real paths of those that it found. */
	add(path: string): string[] {
		const found = statSync(path, { throwIfNoEntry: false });
		if (found === undefined) return [];
		const real = this.follow(path);
		if (found.isFile()) {
			this.files.add(real);
			return [real];
		}
		if (!found.isDirectory() || this.directories.has(real)) return [];
		this.directories.add(real);
		return readdirSync(real).flatMap((name) => (isUnused(real, name) ? [] : this.add(join(real, name))));
	}

	/** Whether it has all that `add` would find in a directory. */
	covers(directory: string): boolean {
		const real = realpathSync(directory);
		if (this.directories.has(real)) return true;
		const entries = readdirSync(real, { withFileTypes: true });
		if (entries.length === 0) return false;
		return entries.every((entry) => {
			const path = join(real, entry.name);
			if (isUnused(real, entry.name)) return true;
			return entry.isDirectory() ? this.covers(path) : this.files.has(path) || this.links.has(path);
		});
	}

	/**
	 * Adds a whole package and all that it depends on. No analysis of its code would find every addon and data file.
	 * @param declared the program's own dependencies. Other optional peers are tools of the developer, such as compilers.
	 */
	addPackage(path: string, declared: ReadonlySet<string>): void {
		const manifest = readPackage(path);
		if (manifest.libc !== undefined && !manifest.libc.includes(ownLibc())) return;
		const directory = this.follow(path);
		if (this.#packages.has(directory)) return;
		this.#packages.add(directory);
		for (const part of manifest.name === "skein" ? SKEIN_PARTS : ["."]) this.add(join(directory, part));
		const { peerDependencies, peerDependenciesMeta } = manifest;
		const peers = Object.keys({ ...peerDependencies, ...peerDependenciesMeta }).filter(
			(name) => peerDependenciesMeta?.[name]?.optional !== true || declared.has(name),
		);
		// Prisma generates its client there, and no manifest lists it.
		const generated = manifest.name === "@prisma/client" ? [".prisma"] : [];
		for (const name of [...dependenciesOf(manifest), ...peers, ...generated]) {
			const found = findPackage(name, directory);
			if (found !== undefined) this.addPackage(found, declared);
		}
	}
}

/** The path at which code in `directory` finds a package. It may be a link. */
export function findPackage(name: string, directory: string): string | undefined {
	const path = join(directory, "node_modules", name);
	if (existsSync(path)) return path;
	return dirname(directory) === directory ? undefined : findPackage(name, dirname(directory));
}

export function readPackage(directory: string): PackageManifest {
	const file = join(directory, "package.json");
	return existsSync(file) ? (JSON.parse(decodeText(readFileSync(file))) as PackageManifest) : {};
}

export const dependenciesOf = ({ dependencies, optionalDependencies }: PackageManifest): string[] =>
	Object.keys({ ...dependencies, ...optionalDependencies });

let libc: string | undefined;

/** Some package managers install the addons for both C libraries. */
function ownLibc(): string {
	libc ??= "glibcVersionRuntime" in (process.report.getReport() as { header: object }).header ? "glibc" : "musl";
	return libc;
}

/**
 * Keeps a copy from replacing its own files on a disk that ignores letter case or Unicode normalization, such as a USB drive
 * or the disk of a node on macOS. Only the destination knows whether it does, so it is asked, and only for similar names.
 */
import { foldCase } from "@skein/kernel";
import { pathOf } from "../file-address.js";
import { type Access, existsAt, withSource } from "../with-source.js";
import { type Copy, isInStore, sameDestination } from "./plan-copy.js";

export class SimilarNames {
	readonly #access: Access;
	/** The copies that have been let through, by their folded destination. */
	readonly #admitted = new Map<string, Copy[]>();
	readonly #listings = new Map<string, ReadonlySet<string>>();

	constructor(access: Access) {
		this.#access = access;
	}

	/** The `similar` copies must wait for the `first` ones, and then run one at a time, each after `check`. */
	split<T extends Copy>(copies: readonly T[]): { readonly first: T[]; readonly similar: T[] } {
		const [first, similar]: [T[], T[]] = [[], []];
		this.#listings.clear();
		for (const copy of copies) {
			const key = isInStore(copy.to) ? copy.to : foldCase(copy.to);
			if (this.#admitted.has(key)) similar.push(copy);
			else {
				this.#admitted.set(key, [copy]);
				first.push(copy);
			}
		}
		return { first, similar };
	}

	/**
	 * Compares with each earlier spelling, because Windows and ext4 decide for each directory whether case counts.
	 * @throws EINVAL if the destination finds a file under this name, but does not list both spellings
	 */
	async check(copy: Copy): Promise<void> {
		const others = this.#admitted.get(foldCase(copy.to))!;
		if (await existsAt(copy.to, this.#access)) for (const other of others) await this.#compare(copy, other);
		// The copy adds a name.
		else this.#listings.clear();
		others.push(copy);
	}

	async #compare(copy: Copy, other: Copy): Promise<void> {
		if (!(await existsAt(other.to, this.#access))) return;
		const [names, otherNames] = [pathOf(copy.to).split("/"), pathOf(other.to).split("/")];
		const at = names.findIndex((name, index) => name !== otherNames[index]);
		const parents = copy.to.split("/").slice(0, at - names.length);
		const listed = await this.#list(parents.length === 0 ? "file:" : `${parents.join("/")}/`);
		if (!listed.has(names[at]!) || !listed.has(otherNames[at]!)) throw sameDestination(copy, other);
	}

	async #list(directory: string): Promise<ReadonlySet<string>> {
		if (!this.#listings.has(directory)) {
			const entries = await withSource(directory, this.#access, (source, idleTimer) => source.list("", idleTimer));
			this.#listings.set(directory, new Set(entries.map(({ name }) => name)));
		}
		return this.#listings.get(directory)!;
	}
}

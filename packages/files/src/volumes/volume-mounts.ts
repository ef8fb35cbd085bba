/** The mounts that a Docker plugin or a CSI driver has made for containers. */
import { mkdir, rmdir } from "node:fs/promises";
import { parseFileAddress } from "../file-address.js";
import { errnoOf, fileError } from "../file-error.js";
import { makeFree } from "../mount/kernel-mount.js";
import { type Mount, type MountOptions, mount } from "../mount/mount.js";
import { sourceOptions } from "../open-source.js";
import type { OpenOptions } from "../read/read-settings.js";

/** What the maker of a volume says about it. */
export type VolumeWords = Readonly<Record<string, string>>;

const KNOWN = ["address", "write", "at", "timeout", "share", "bandwidth", "user", "group"];

/** The maker of a volume may have no rights on this machine, so nothing here names a path of it. @throws EINVAL */
export function readVolume(words: VolumeWords): { readonly address: string; readonly options: MountOptions } {
	const unknown = Object.keys(words).find((name) => !KNOWN.includes(name));
	if (unknown !== undefined)
		throw fileError("EINVAL", `unknown volume option "${unknown}"; the options are ${KNOWN.join(", ")}`);
	const { address, write = "false", user = "0", group = user, ...others } = words;
	if (address === undefined || /^(?:file|web)$/.test(parseFileAddress(address).scheme))
		throw fileError("EINVAL", "a volume needs the option address, such as skein://node/folder or s3://bucket/folder");
	if (write !== "true" && write !== "false") throw fileError("EINVAL", `write must be true or false, not "${write}"`);
	if (![user, group].every((number) => /^\d{1,9}$/.test(number)))
		throw fileError("EINVAL", "user and group must be numbers");
	sourceOptions(others);
	const owner = { user: Number(user), group: Number(group) };
	return { address, options: { ...others, write: write === "true", owner, allowOthers: true } };
}

export class VolumeMounts {
	readonly #options: OpenOptions;
	readonly #mounts = new Map<string, { readonly view: Mount; readonly words: string }>();
	readonly #turns = new Map<string, Promise<unknown>>();

	/** @param options the cache, and what else holds for all volumes */
	constructor(options: OpenOptions) {
		this.#options = options;
	}

	has(folder: string): boolean {
		return this.#mounts.has(folder);
	}

	/** Makes the folder, too. Idempotent. @throws EEXIST if it is mounted in another way */
	open(folder: string, volume: VolumeWords): Promise<void> {
		return this.#inTurn(folder, async () => {
			const words = JSON.stringify(Object.entries(volume).sort());
			const known = this.#mounts.get(folder);
			if (known?.words === words) return;
			if (known !== undefined) throw fileError("EEXIST", `${folder} is already mounted with different options`);
			const { address, options } = readVolume(volume);
			await freeIfThere(folder);
			await mkdir(folder, { recursive: true });
			const view = await mount(address, folder, { ...this.#options, ...options });
			this.#mounts.set(folder, { view, words });
			void view.ended.then(() => this.#mounts.get(folder)?.view === view && this.#mounts.delete(folder));
		});
	}

	/** Removes the folder, and a mount that an earlier process has left there. Idempotent. */
	close(folder: string): Promise<void> {
		return this.#inTurn(folder, async () => {
			await this.#mounts.get(folder)?.view.close();
			this.#mounts.delete(folder);
			if (await freeIfThere(folder)) await rmdir(folder);
		});
	}

	async closeAll(): Promise<void> {
		await Promise.allSettled(this.#turns.values());
		await Promise.all([...this.#mounts.values()].map(({ view }) => view.close()));
	}

	#inTurn(folder: string, work: () => Promise<void>): Promise<void> {
		const turn = (this.#turns.get(folder) ?? Promise.resolve()).then(work, work);
		this.#turns.set(folder, turn);
		return turn.finally(() => this.#turns.get(folder) === turn && this.#turns.delete(folder));
	}
}

async function freeIfThere(folder: string): Promise<boolean> {
	try {
		await makeFree(folder);
		return true;
	} catch (error) {
		if (errnoOf(error) !== "ENOENT") throw error;
		return false;
	}
}

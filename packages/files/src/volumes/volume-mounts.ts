/** The mounts that a Docker plugin or a CSI driver has created for containers. */
import { mkdir, rmdir } from "node:fs/promises";
import { parseFileAddress } from "../file-address.js";
import { errnoOf, fileError } from "../file-error.js";
import { logSafely, type Mount, type MountOptions, mount } from "../mount/mount.js";
import { prepareMountPoint } from "../mount/mount-device.js";
import { sourceOptions } from "../open-source.js";

/** The options with which a volume was created. */
export type VolumeParameters = Readonly<Record<string, string>>;

const KNOWN_OPTIONS = ["address", "write", "at", "timeout", "share", "bandwidth", "user", "group"];

/** The creator of a volume may have no privileges on this machine, so no option names a local path. @throws EINVAL */
export function readVolume(parameters: VolumeParameters): { readonly address: string; readonly options: MountOptions } {
	const unknown = Object.keys(parameters).find((name) => !KNOWN_OPTIONS.includes(name));
	if (unknown !== undefined)
		throw fileError("EINVAL", `unknown volume option "${unknown}"; the options are ${KNOWN_OPTIONS.join(", ")}`);
	const { address, write = "false", user = "0", group = user, ...others } = parameters;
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
	readonly #options: MountOptions;
	readonly #mounts = new Map<string, { readonly view: Mount; readonly fingerprint: string }>();
	readonly #locks = new Map<string, Promise<unknown>>();
	#isClosed = false;

	/** @param options the cache and other options that apply to all volumes */
	constructor(options: MountOptions) {
		this.#options = options;
	}

	has(directory: string): boolean {
		return this.#mounts.has(directory);
	}

	/** Also creates the mount point. Idempotent. @throws EEXIST if it is mounted with different options */
	open(directory: string, volume: VolumeParameters): Promise<void> {
		return this.#withLock(directory, async () => {
			if (this.#isClosed) throw fileError("EIO", `${directory} was not mounted, because the volume server is stopping`);
			const fingerprint = JSON.stringify(Object.entries(volume).sort());
			const known = this.#mounts.get(directory);
			if (known?.fingerprint === fingerprint) return;
			if (known !== undefined) throw fileError("EEXIST", `${directory} is already mounted with different options`);
			const { address, options } = readVolume(volume);
			await prepareIfExists(directory);
			await mkdir(directory, { recursive: true });
			const view = await mount(address, directory, { ...this.#options, ...options, isForOthers: true });
			this.#mounts.set(directory, { view, fingerprint });
			void view.ended
				.catch(({ message }: Error) => logSafely(`${directory}: the mount has failed: ${message}`))
				.then(() => this.#mounts.get(directory)?.view === view && this.#mounts.delete(directory));
		});
	}

	/** Removes the mount point, and a stale mount that an earlier process has left there. Idempotent. */
	close(directory: string): Promise<void> {
		return this.#withLock(directory, async () => {
			await this.#mounts.get(directory)?.view.close();
			this.#mounts.delete(directory);
			if (await prepareIfExists(directory)) await rmdir(directory);
		});
	}

	async closeAll(): Promise<void> {
		this.#isClosed = true;
		// Each waits only for the requests for its own mount point.
		const directories = [...new Set([...this.#mounts.keys(), ...this.#locks.keys()])];
		await Promise.all(
			directories.map((directory) => this.#withLock(directory, async () => this.#mounts.get(directory)?.view.close())),
		);
	}

	#withLock(directory: string, work: () => Promise<void>): Promise<void> {
		const result = (this.#locks.get(directory) ?? Promise.resolve()).then(work, work);
		this.#locks.set(directory, result);
		return result.finally(() => this.#locks.get(directory) === result && this.#locks.delete(directory));
	}
}

async function prepareIfExists(directory: string): Promise<boolean> {
	try {
		await prepareMountPoint(directory);
		return true;
	} catch (error) {
		if (errnoOf(error) !== "ENOENT") throw error;
		return false;
	}
}

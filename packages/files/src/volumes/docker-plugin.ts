/** A volume plugin for Docker: JSON over HTTP. */
import { mkdir, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileError } from "../file-error.js";
import { readVolume, type VolumeMounts, type VolumeParameters } from "./volume-mounts.js";

/** The version of the files in which the plugin persists its volumes, because Docker does not. */
const VERSION = 1;

interface PluginRequest {
	readonly Name?: string;
	readonly Opts?: VolumeParameters | null;
	/** One for each container that uses the volume. `docker cp` mounts and unmounts it again with the same id. */
	readonly ID?: string;
}

/** @param directory holds a file and a mount point for each volume */
export function createDockerPlugin(mounts: VolumeMounts, directory: string): Server {
	const volumes = new DockerVolumes(mounts, directory);
	return createServer(async (request, response) => {
		let [status, reply]: [number, object] = [200, {}];
		try {
			const body = (JSON.parse((await text(request)) || "{}") ?? {}) as PluginRequest;
			const found = await volumes.handle(request.url ?? "", body);
			[status, reply] = found === undefined ? [404, { Err: "the plugin does not support this request" }] : [200, found];
		} catch (error) {
			[status, reply] = [500, { Err: (error as Error).message }];
		}
		response.writeHead(status, { "content-type": "application/vnd.docker.plugins.v1+json" }).end(JSON.stringify(reply));
	});
}

class DockerVolumes {
	readonly #mounts: VolumeMounts;
	readonly #directory: string;
	/** The containers that use each volume, once for each of their mounts. */
	readonly #users = new Map<string, string[]>();

	constructor(mounts: VolumeMounts, directory: string) {
		this.#mounts = mounts;
		this.#directory = directory;
	}

	async handle(path: string, { Name: name = "", Opts, ID: id = "" }: PluginRequest): Promise<object | undefined> {
		switch (path) {
			case "/Plugin.Activate":
				return { Implements: ["VolumeDriver"] };
			case "/VolumeDriver.Capabilities":
				return { Capabilities: { Scope: "local" } };
			case "/VolumeDriver.Create":
				return this.#create(name, Opts ?? {});
			case "/VolumeDriver.List":
				return { Volumes: (await this.#names()).map((one) => this.#describe(one)) };
			case "/VolumeDriver.Get":
				return { Volume: { ...this.#describe(name), Status: await this.#load(name) } };
			case "/VolumeDriver.Path":
				return { Mountpoint: this.#describe(name).Mountpoint };
			case "/VolumeDriver.Mount":
				return this.#mount(name, id);
			case "/VolumeDriver.Unmount":
				this.#release(name, id);
				if (this.#usersOf(name).length === 0) await this.#mounts.close(this.#pathOf("mounts", name));
				return {};
			case "/VolumeDriver.Remove":
				// Docker removes only unused volumes, even if it has not reported every unmount.
				await this.#mounts.close(this.#pathOf("mounts", name));
				this.#users.delete(name);
				await rm(this.#pathOf("volumes", name), { force: true });
				return {};
			default:
				return undefined;
		}
	}

	async #create(name: string, options: VolumeParameters): Promise<object> {
		readVolume(options);
		await mkdir(join(this.#directory, "volumes"), { recursive: true, mode: 0o700 });
		const [file, draft] = [this.#pathOf("volumes", name), join(this.#directory, "volumes", `.${name}`)];
		await writeFile(draft, JSON.stringify({ version: VERSION, options }));
		await rename(draft, file);
		return {};
	}

	async #mount(name: string, id: string): Promise<object> {
		const Mountpoint = this.#pathOf("mounts", name);
		// Register first, so that another container's exit does not unmount it in the meantime.
		this.#usersOf(name).push(id);
		try {
			const options = await this.#load(name);
			// All users in a container may read a volume, but other users of the host must not reach it.
			await mkdir(join(this.#directory, "mounts"), { recursive: true, mode: 0o700 });
			await this.#mounts.open(Mountpoint, options);
			return { Mountpoint };
		} catch (error) {
			this.#release(name, id);
			throw error;
		}
	}

	async #load(name: string): Promise<VolumeParameters> {
		const stored = await readFile(this.#pathOf("volumes", name), "utf8").catch((error) => {
			throw error.code === "ENOENT" ? fileError("ENOENT", `there is no volume ${name}`) : error;
		});
		const { version, options } = JSON.parse(stored) as { version: number; options: VolumeParameters };
		if (version === VERSION) return options;
		throw fileError("EINVAL", `the volume ${name} was created by a later release of Skein`);
	}

	async #names(): Promise<string[]> {
		await mkdir(join(this.#directory, "volumes"), { recursive: true, mode: 0o700 });
		return (await readdir(join(this.#directory, "volumes"))).filter((name) => !name.startsWith("."));
	}

	#describe(name: string): { Name: string; Mountpoint: string } {
		const directory = this.#pathOf("mounts", name);
		return { Name: name, Mountpoint: this.#mounts.has(directory) ? directory : "" };
	}

	#release(name: string, id: string): void {
		const users = this.#usersOf(name);
		if (users.includes(id)) users.splice(users.indexOf(id), 1);
	}

	#usersOf(name: string): string[] {
		const users = this.#users.get(name) ?? [];
		this.#users.set(name, users);
		return users;
	}

	#pathOf(kind: "volumes" | "mounts", name: string): string {
		if (/^[a-z0-9][\w.-]{0,250}$/i.test(name)) return join(this.#directory, kind, name);
		throw fileError("EINVAL", `a volume name may contain only letters, digits, "_", "." and "-", not "${name}"`);
	}
}

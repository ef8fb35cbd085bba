/**
 * Runs the steps of a Dockerfile without a container engine, as root, in a root directory of their own. If it is empty, it gets the programs of
 * this machine, whose Node.js then stands in the place of the image that `FROM` names.
 */
import { execFileSync } from "node:child_process";
import { chmodSync, existsSync, mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { FOR_REGISTRY } from "../support/run-command.js";

export interface Image {
	/** Where the program is, as this machine sees it. */
	readonly folder: string;
	readonly env: NodeJS.ProcessEnv;
	/** `ENTRYPOINT` and `CMD`. */
	readonly main: readonly string[];
	/** Of `HEALTHCHECK`. */
	readonly check: readonly string[];
	/** The program and its arguments that run a command in the image. */
	command(command: readonly string[]): [string, ...string[]];
}

const OF_MACHINE = ["etc", "dev", "proc"];
const LINKS = ["bin", "sbin", "lib", "lib64"];

/** @param root an empty directory, or the files of an image. What is mounted there ends with the command that needs it */
export function buildImage(dockerfile: string, context: string, root: string): Image {
	const isEmpty = !existsSync(join(root, "usr"));
	const mounted = isEmpty ? ["usr", ...OF_MACHINE] : OF_MACHINE;
	for (const name of [...mounted, "tmp"]) mkdirSync(join(root, name), { recursive: true });
	chmodSync(join(root, "tmp"), 0o1777);
	if (isEmpty) for (const name of LINKS) symlinkSync(`usr/${name}`, join(root, name));
	const env: NodeJS.ProcessEnv = { HOME: "/tmp", npm_config_audit: "false", npm_config_update_notifier: "false" };
	const words = { main: [] as string[], check: [] as string[] };
	let [folder, user] = ["/", "0"];
	// Packages that npm has fetched before are not fetched again.
	const cache = join(homedir(), ".npm");
	mkdirSync(cache, { recursive: true });
	mkdirSync(join(root, "tmp/.npm"));
	const places = [...mounted.map((name) => [`/${name}`, name]), [cache, "tmp/.npm"]];
	const mounts = places.map(([from, to]) => `mount --rbind '${from}' '${join(root, to!)}'`).join(" && ");
	const command: Image["command"] = (wanted) => [
		"unshare",
		"-m",
		"sh",
		"-c",
		`${mounts} && exec chroot --userspec=${user}:${user} '${root}' sh -c 'cd "$0" && exec "$@"' "$@"`,
		"sh",
		folder,
		...wanted,
	];
	const steps: Readonly<Record<string, (rest: string) => void>> = {
		FROM() {},
		EXPOSE() {},
		WORKDIR(rest) {
			folder = rest;
			mkdirSync(join(root, folder), { recursive: true });
		},
		ENV(rest) {
			for (const pair of rest.split(" ")) env[pair.slice(0, pair.indexOf("="))] = pair.slice(pair.indexOf("=") + 1);
		},
		COPY(rest) {
			const [, names, to = ""] = /^(.*) (\S+)$/.exec(rest)!;
			const copy = `tar -c --exclude-from=.dockerignore ${names} | tar -x -C '${resolve(root, `.${folder}`, to)}'`;
			execFileSync("sh", ["-c", copy], { cwd: context });
		},
		RUN(rest) {
			const [program, ...args] = command(["sh", "-c", rest]);
			const all = { ...process.env, ...FOR_REGISTRY, ...env };
			execFileSync(program, args, { env: all, stdio: ["ignore", "ignore", "inherit"] });
		},
		USER(rest) {
			user = rest;
		},
		HEALTHCHECK(rest) {
			words.check = JSON.parse(rest.slice(rest.indexOf("[")));
		},
		ENTRYPOINT(rest) {
			words.main = JSON.parse(rest);
		},
		CMD(rest) {
			words.main.push(...JSON.parse(rest));
		},
	};
	for (const [, step = "", rest = ""] of readFileSync(dockerfile, "utf8").matchAll(/^([A-Z]+) (.*)$/gm))
		steps[step]!(rest);
	return { folder: join(root, folder), env, ...words, command };
}

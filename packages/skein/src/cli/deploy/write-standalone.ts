/** `skein build --standalone` copies a program into a directory that needs nothing but Node.js. It keeps what a framework has written there. */
import { copyFileSync, existsSync, mkdirSync, realpathSync, rmSync, symlinkSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { errorMessage, isInside } from "@skein/kernel";
import { UsageError } from "../parse-flags.js";
import { print } from "../terminal.js";
import { type Deployment, type DeploymentOptions, planDeployment } from "./plan-deployment.js";

export async function writeStandalone(options: DeploymentOptions): Promise<number> {
	const plan = await planDeployment(options);
	const out = existsSync(options.out) ? realpathSync(options.out) : resolve(options.out);
	const source = [...plan.files].find((file) => isInside(file, out));
	if (source !== undefined)
		throw new UsageError(`--out ${options.out} contains ${source}, which is a part of the program; choose another`);
	try {
		copy(plan, out);
	} catch (cause) {
		throw new UsageError(`${options.out} is incomplete: ${errorMessage(cause)}`, { cause });
	}
	print(`${join(options.out, plan.placeOf(plan.entries[0]!))}: ${plan.files.size} files copied`);
	return 0;
}

function copy({ files, links, placeOf }: Deployment, out: string): void {
	mkdirSync(out, { recursive: true });
	const root = realpathSync(out);
	const clear = (path: string): string => {
		const place = join(root, placeOf(path));
		mkdirSync(dirname(place), { recursive: true });
		// Through a link, such as one to the project's node_modules, the next line would remove the original.
		if (realpathSync(dirname(place)) !== dirname(place))
			throw new Error(`${dirname(place)} is reached through a link; remove the link`);
		rmSync(place, { force: true });
		return place;
	};
	for (const file of files) copyFileSync(file, clear(file));
	for (const [link, target] of links) symlinkSync(relative(dirname(link), target) || ".", clear(link));
}

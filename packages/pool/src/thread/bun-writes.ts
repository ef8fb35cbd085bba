/** Bun's own ways to write a whole file do not go through `node:fs`. */

interface Writer {
	write(...args: unknown[]): Promise<unknown>;
}

/** Wraps `Bun.write(file, data)` and `Bun.file(path).write(data)`. Does nothing under Node.js. */
export function wrapBunWrites(
	around: (write: () => Promise<unknown>, file: unknown, data: unknown) => Promise<unknown>,
): void {
	const bun = Reflect.get(globalThis, "Bun") as (Writer & { file(path: string): Writer }) | undefined;
	if (bun === undefined) return;
	const prototype = Object.getPrototypeOf(bun.file(".")) as Writer;
	const [write, writeThis] = [bun.write, prototype.write];
	bun.write = (...args) => around(() => write(...args), pathOf(args[0]), args[1]);
	prototype.write = function (...args) {
		return around(() => writeThis.apply(this, args), pathOf(this), args[0]);
	};
}

const pathOf = (file: unknown): unknown =>
	file instanceof Blob && !("bucket" in file) ? Reflect.get(file, "name") : file;

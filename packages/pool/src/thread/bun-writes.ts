/** Bun's own ways to change a file do not go through `node:fs`. */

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

export interface BunGuards {
	/** Returns undefined to open the file as usual. Otherwise it is opened for appending, and `divert` returns the size of a write to leave out. */
	open(file: unknown): { readonly path: string; divert(data: unknown): number | undefined } | undefined;
	onRemove(file: unknown): void;
	/** Called for a command that redirects its output, or that removes or replaces files. */
	onShellWrite(): void;
}

type Methods<Name extends string> = Record<Name, (this: unknown, ...args: unknown[]) => unknown>;

const SHELL_WRITE = />(?![>&]|\s*\/dev\/)|(?:^|[;&|\n])\s*(?:rm|mv|cp|tee)\s/;

/** Wraps `writer`, `delete` and `unlink` of `Bun.file(path)`, and `Bun.$`. Does nothing under Node.js. */
export function guardBunFiles(guards: BunGuards): void {
	const bun = Reflect.get(globalThis, "Bun") as Methods<"file" | "$"> | undefined;
	if (bun === undefined) return;
	const { closeSync, openSync } = process.getBuiltinModule("node:fs");
	const prototype = Object.getPrototypeOf(bun.file(".")) as Methods<"writer" | "delete" | "unlink">;
	for (const name of ["delete", "unlink"] as const) {
		const remove = prototype[name];
		prototype[name] = function () {
			guards.onRemove(pathOf(this));
			return remove.call(this);
		};
	}
	const { writer } = prototype;
	prototype.writer = function (...args) {
		const file = guards.open(pathOf(this));
		if (file === undefined) return writer.apply(this, args);
		const fd = openSync(file.path, "a");
		try {
			const sink = writer.apply(bun.file(fd), args) as Methods<"write">;
			const write = sink.write.bind(sink);
			return Object.defineProperty(sink, "write", { value: (data: unknown) => file.divert(data) ?? write(data) });
		} finally {
			// The sink has duplicated it.
			closeSync(fd);
		}
	};
	bun.$ = new Proxy(bun.$, {
		apply(shell, self, args) {
			if (SHELL_WRITE.test(String(args[0]))) guards.onShellWrite();
			return Reflect.apply(shell, self, args);
		},
	});
}

const pathOf = (file: unknown): unknown =>
	file instanceof Blob && !("bucket" in file) ? Reflect.get(file, "name") : file;

// Tests that a replaced file keeps its ACL and its extended attributes.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { writeFile } from "../src/index.js";

const ACL = "system.posix_acl_access";
/** In the kernel's format: user::rw-, user:4321:rw-, group::---, mask::rw-, other::---. */
const ONE_MORE_USER =
	"02000000 01000600ffffffff 02000600e1100000 04000000ffffffff 10000600ffffffff 20000000ffffffff".replaceAll(" ", "");

const python = (code: string, ...args: string[]): string =>
	execFileSync("python3", ["-c", `import json, os, sys; path = sys.argv[1]; ${code}`, ...args], { encoding: "utf8" });
const setAttribute = (path: string, name: string, hex: string): string =>
	python("os.setxattr(path, sys.argv[2], bytes.fromhex(sys.argv[3]))", path, name, hex);
const readAttributes = (path: string): Record<string, string> =>
	JSON.parse(python("print(json.dumps({name: os.getxattr(path, name).hex() for name in os.listxattr(path)}))", path));

function createFile(mode: number): { readonly directory: string; readonly path: string } {
	const directory = mkdtempSync(join(tmpdir(), "skein-attributes-"));
	onTestFinished(() => rmSync(directory, { recursive: true }));
	const path = join(directory, "file");
	writeFileSync(path, "old", { mode });
	return { directory, path };
}

it("a replaced file keeps its ACL, so its group gets no access, and the attributes of its users", async () => {
	const { path } = createFile(0o600);
	const attributes = { [ACL]: ONE_MORE_USER, "user.Größe": "00ff", "user.empty": "" };
	for (const [name, hex] of Object.entries(attributes)) setAttribute(path, name, hex);
	await writeFile(`file:${path}`, "new");
	expect([readFileSync(path, "utf8"), statSync(path).mode & 0o777]).toEqual(["new", 0o660]);
	expect(readAttributes(path)).toEqual(attributes);
});

it("only a new file gets the default ACL of its directory", async () => {
	const { directory, path } = createFile(0o640);
	setAttribute(directory, "system.posix_acl_default", ONE_MORE_USER);
	await writeFile(`file:${path}`, "new");
	await writeFile(`file:${path}-2`, "new");
	expect([readAttributes(path), statSync(path).mode & 0o777]).toEqual([{}, 0o640]);
	expect(readAttributes(`${path}-2`)).toEqual({ [ACL]: ONE_MORE_USER });
});

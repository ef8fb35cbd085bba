#!/usr/bin/env node
import { existsSync } from "node:fs";

// An older Node.js may fail at an import, with an error that does not name the cause. Bun and Deno report versions that they imitate.
const { node, bun, deno } = process.versions;
if (Number.parseInt(node, 10) < 26 && (bun ?? deno) === undefined)
	process.stderr.write(`skein: Node.js 26 or newer is required, but ${process.execPath} is ${node}\n`);

// In Skein's own repository `npx skein` starts this file, but programs import the installed package, which has its own.
const installed = new URL("../node_modules/skein/dist/internal/skein.js", import.meta.url);
await import(existsSync(installed) ? installed.href : "../dist/internal/skein.js");

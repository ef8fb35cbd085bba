import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openStore } from "@skein/durable/service";
import { afterAll } from "vitest";
import { type StoreKind, storeConformance } from "../conformance/store-conformance.js";

const parent = mkdtempSync(join(tmpdir(), "skein-conformance-"));
afterAll(() => rmSync(parent, { recursive: true }));

storeConformance({
	create: () => ({ store: `file:${mkdtempSync(join(parent, "runs-"))}` }),
	// The thread of the store can load only built files.
	open: openStore as unknown as NonNullable<StoreKind["open"]>,
});

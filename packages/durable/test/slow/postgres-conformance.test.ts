import { startPostgres } from "@skein/testkit";
import { afterAll } from "vitest";
import { storeConformance } from "../conformance/store-conformance.js";

const server = await startPostgres();
afterAll(() => server.stop());

let schemas = 0;
storeConformance({ missing: server.missing, create: () => ({ store: `${server.uri}?schema=runs_${schemas++}` }) });

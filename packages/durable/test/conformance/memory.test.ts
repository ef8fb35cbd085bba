import { randomUUID } from "node:crypto";
import { storeConformance } from "./store-conformance.js";

storeConformance({ create: () => ({ store: `memory:${randomUUID()}` }) });

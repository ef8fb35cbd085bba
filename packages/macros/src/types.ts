/** Types as plain data, read from a manifest. This entry loads no TypeScript compiler. */

export type { Manifest, ManifestFunction } from "./manifest/manifest.js";
export { type JsonSchema, jsonSchema, sourceHash } from "./manifest/manifest.js";
export type * from "./types/type-model.js";
export { temporalExamples } from "./types/type-model.js";
export { displayText, parseTypeText, templatePattern, typeText } from "./types/type-text.js";
export { functionsInSource } from "./types/types-in-source.js";
export { workflowsInSource } from "./workflow/workflows-in-source.js";

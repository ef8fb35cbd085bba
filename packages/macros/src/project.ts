/**
 * The part of the compiler that needs types. It is a separate entry, so that running programs never load a
 * TypeScript compiler.
 */
export { compareContracts, compareTypes, type Misfit } from "./contract/compare-contracts.js";
export { type Contract, canonicalType, contractOf } from "./contract/contract-of.js";
export { type DiagnoseInput, diagnoseProject } from "./diagnose/diagnose-project.js";
export { type Diagnostic, formatDiagnostic } from "./diagnose/diagnostic.js";
export { type ProjectWorkflow, projectWorkflows } from "./diagnose/find-risky-runs.js";
export type { GeneratedTypes } from "./emit/emit-registrations.js";
export { explainCodec } from "./generate/explain-codec.js";
export { generateCodec } from "./generate/generate-codec.js";
export { compareLock, compatibleContracts, type LockComparison, type LockProblem } from "./lock/compare-lock.js";
export {
	formatLock,
	type Lock,
	type LockedContract,
	type LockedFunction,
	lockFileOf,
	MAX_EARLIER,
	parseLock,
	readLockOf,
} from "./lock/lock.js";
export { type JsonSchema, jsonSchema, type Manifest, type ManifestFunction, manifestOf } from "./manifest/manifest.js";
export { type BuildInput, buildProject, generateAllTypes, generateTypes, writeFiles } from "./project/build-project.js";
export {
	type DescribeCache,
	describeProject,
	describeUnregistered,
	type ProjectFile,
	type ProjectFunction,
	textsOf,
} from "./project/describe-project.js";
export { createTsMorphEngine } from "./types/ts-morph-engine.js";
export type { DescribedSignature, EmittedFile, TypeEngine } from "./types/type-engine.js";
export type * from "./types/type-model.js";
export { parseTypeText, typeText } from "./types/type-text.js";
export type { Workflow, WorkflowAsk } from "./workflow/read-workflow.js";

export { createProgramReadsCheck } from "./diagnose/find-program-reads.js";
export { warnOfSkippedStatements } from "./diagnose/find-skipped-set-up.js";
export { runCheck } from "./diagnose/run-check.js";
export type { FunctionKind } from "./find/found-function.js";
export { createIdIndex, type IdEntry, type IdIndex, type IdIndexOptions } from "./id-index.js";
export { type InstallOptions, installHooks, takeRunSettings } from "./install-hooks.js";
export { findFileVersion, LOAD_LOG, type LoadRecord } from "./load-log.js";
export { recordSources } from "./loaded-sources.js";
export { parseJsonc } from "./project/compiler-options.js";
export { nearestPackageName, type PackageCache } from "./project/nearest-package.js";
export { COMPILER, withCompiler } from "./project/with-compiler.js";
export { describeUsedCode, rememberFiles } from "./reach/describe-used-code.js";
export { type KnownFunction, type KnownFunctions, knownFunctions } from "./reach/known-functions.js";
export { SLICE_QUERY } from "./slice-query.js";
export { parseModule } from "./source/parse-module.js";
export {
	type TransformedFunction,
	type TransformInput,
	type TransformResult,
	transformSource,
} from "./transform-source.js";

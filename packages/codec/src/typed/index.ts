export type { CodecKit } from "./codec-kit.js";
export {
	type CodecFactory,
	createFunctionCodec,
	type FunctionCodec,
	type GeneratedCodec,
	genericCodec,
	type StreamValues,
} from "./function-codec.js";
export { createArgumentsCheck, createResultCheck } from "./item-checks.js";
export type { MessageRange, TypedReader } from "./typed-reader.js";
export { contractViolation, memberStep, type Violation, violation } from "./violation.js";

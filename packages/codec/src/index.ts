import "./blobs.js";

export { detachMarked, hasMarked, MIN_ATTACHMENT_BYTES, sendByCopy, transfer, unmark } from "./attached.js";
export { encodeWithFiles, keepFileBytes } from "./blobs.js";
export { ByteWriter } from "./byte-writer.js";
export { type AnyClass, allowStandIns, classTable, findHiddenState } from "./class-table.js";
export { decodeArguments, decodeValue } from "./decode-value.js";
export type { AttachedBytes } from "./decoding.js";
export { isBuiltInPrototype } from "./encode-any.js";
export { encodeArguments, encodeValue } from "./encode-value.js";
export { type ErrorClass, findErrorClass, registerDeclaredErrorClass, registerErrorClass } from "./error-classes.js";
export { graphCount } from "./graph.js";
export { hasReference } from "./has-reference.js";
export { findUnreadableClass } from "./instances.js";
export {
	checkWhole,
	completeThrown,
	completeValue,
	type Late,
	late as lateValues,
	type PrepareArguments,
	takeLate,
	ValueNotReady,
	type WaitingCall,
} from "./late-values.js";
export { type CodecLimits, defaultCodecLimits } from "./limits.js";
export { copyWith, hasCycle, objectsIn } from "./members.js";
export { encodeTexts, textsOf } from "./sent-texts.js";
export { decodeError, encodeError, encodeStoredError, failureFrame } from "./thrown.js";
export {
	boundReading,
	decodeForDisplay,
	findValueKind,
	kindLoading,
	type PartReader,
	type PartWriter,
	provideValueKind,
	readFor,
	readingFor,
	readKindsAs,
	registerValueKind,
	type ValueKind,
	written as kindsWritten,
} from "./value-kinds.js";
export { unpackValues, ValuePacker } from "./value-packer.js";

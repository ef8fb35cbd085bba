export type { Shared } from "@skein/runtime/seam";
export { type AllocateOptions, allocate, allocateBy } from "./allocate.js";
export { offerResult, offerValue, takeResult } from "./keep-result.js";
export { MemoryService } from "./memory-service.js";
export type { ObjectView } from "./object-address.js";
export { ObjectService } from "./object-service.js";
export { watchMemory } from "./read-object.js";
export type { RemoteMemory } from "./remote-memory.js";
export { share, storeObject } from "./share.js";

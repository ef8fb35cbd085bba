/** Finds the directory of a file store. */
export { storePath as directoryOf } from "@skein/kernel";
export { DEFAULT_ACTOR_STORE as DEFAULT_STORE } from "@skein/runtime/seam";

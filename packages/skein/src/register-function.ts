/** Transformed modules import this. It is the one stable entry between the macro and the runtime. */
import "./internal/one-copy.js";

export { registerDeclaredErrorClass as registerErrorClass } from "@skein/codec";
export { checkpoint } from "@skein/kernel";
export { actorEntry, registerActor, registerClasses, registerFunction } from "@skein/registry";

/** What a running program needs from the parser at once: names of functions, and checks of its own files. Most programs need neither. */
export { createProgramReadsCheck, type ProgramReadsCheck } from "./diagnose/find-program-reads.js";
export { createNameFinder, type NamedCall, type NameFinder, type UnnamedCall } from "./names/create-name-finder.js";
export { ArgumentCheck, type ArgumentFindings } from "./reach/argument-check.js";
export { guardScript } from "./transform-source.js";

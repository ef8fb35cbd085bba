/** What the commands need that pack a program for another machine. */
export { type CollectedProgram, collectProgram } from "./deploy/collect-program.js";
export { warnOfSkippedStartUp } from "./diagnose/find-skipped-set-up.js";
export { startUpOfNext } from "./diagnose/start-up-code.js";

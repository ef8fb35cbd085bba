export type { ProcessOutput } from "./process-output.js";
export type { ProcessEnd, ProcessLimits, ProcessRun, ProcessStatus } from "./process-run.js";
export { ProcessService } from "./process-service.js";
export type { ProcessOptions } from "./spawn-process.js";
export { spawnProcess } from "./spawn-process.js";
export { StdioPipes } from "./stdio-pipes.js";

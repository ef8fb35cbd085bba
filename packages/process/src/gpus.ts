/** The GPUs of a node. This is separate from the code for programs, because every node looks for GPUs when it starts. */
export type { GpuReading } from "./gpu/gpu-reading.js";
export { GpuService, reportGpus } from "./gpu/gpu-service.js";
export { readGpus } from "./gpu/read-gpus.js";

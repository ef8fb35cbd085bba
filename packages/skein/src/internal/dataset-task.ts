/** The registration of the function that runs the partitions of datasets. A node offers it only if its code imports `skein/data`. */
export const DATASET_TASK = { id: "skein/data/run", options: { idempotent: true, retries: 3 } } as const;

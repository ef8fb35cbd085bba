export type { Dataset, Group, GroupedDataset, MapBatchesOptions, SortByOptions } from "./dataset.js";
export type {
	ColumnType,
	ParquetColumnType,
	ReadCsvOptions,
	ReadJsonlOptions,
	ReadLinesOptions,
	ReadParquetOptions,
	WriteCsvOptions,
	WriteParquetOptions,
} from "./formats/options.js";
export type { DatasetWriteOptions } from "./job/actions.js";
export type { DatasetRunOptions } from "./job/job.js";
export { fromFiles, fromItems, type PartitionOptions, readCsv, readJsonl, readLines, readParquet } from "./readers.js";
export type { DatasetKey } from "./task/keys.js";
export { runTask } from "./task/run-task.js";

import "./internal/one-copy.js";
import "./internal/error-entry.js";
import "./internal/services.js";
import "./internal/control.js";
import { runTask } from "@skein/data";
import { registerFunction } from "@skein/registry";
import { DATASET_TASK } from "./internal/dataset-task.js";

export {
	type ColumnType,
	type Dataset,
	type DatasetKey,
	type DatasetRunOptions,
	type DatasetWriteOptions,
	fromFiles,
	fromItems,
	type Group,
	type GroupedDataset,
	type MapBatchesOptions,
	type ParquetColumnType,
	type PartitionOptions,
	type ReadCsvOptions,
	type ReadJsonlOptions,
	type ReadLinesOptions,
	type ReadParquetOptions,
	readCsv,
	readJsonl,
	readLines,
	readParquet,
	type SortByOptions,
	type WriteCsvOptions,
	type WriteParquetOptions,
} from "@skein/data";

// Threads import this entry, because they need the services above to keep results.
registerFunction(runTask, { ...DATASET_TASK, module: import.meta.url });

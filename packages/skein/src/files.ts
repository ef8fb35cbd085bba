export {
	type LinesOptions,
	type Mount,
	type MountOptions,
	mount,
	type OpenedFile,
	type OpenFileOptions,
	type OpenOptions,
	openFile,
	type WriteFileOptions,
	type WriteOptions,
	type WrittenFile,
	writeFile,
} from "@skein/files";

export { type WarmProgress, warmCache } from "./cache/warm-cache.js";
export { parseFileAddress } from "./file-address.js";
export { FileUseService } from "./files-in-use.js";
export { forEachConcurrently } from "./for-each-concurrently.js";
export { type ListedFile, type ListFilesOptions, listFiles, listMatches, type Match } from "./list/list-files.js";
export { type ListedEntry, listDirectory } from "./list-directory.js";
export { makeManifest } from "./manifest/make-manifest.js";
export { type Mount, type MountOptions, mount } from "./mount/mount.js";
export { FilesService } from "./offer-files.js";
export { type OpenFileOptions, openFile, openListedFile } from "./open-file.js";
export { splitFile } from "./parts/split-file.js";
export { freeChunk } from "./read/free-chunk.js";
export type { OpenedFile } from "./read/opened-file.js";
export {
	findCompression,
	type LinesOptions,
	readLineBatches,
	readText,
	splitLines,
	type TextOptions,
} from "./read/read-lines.js";
export type { OpenOptions } from "./read/read-settings.js";
export { removeDrafts } from "./source/local-drafts.js";
export { lastingVersion } from "./source/spool-file.js";
export { followGlobalAgent } from "./source/web-request.js";
export { abortUploads } from "./store/abort-uploads.js";
export { findWriteId } from "./store/find-write-id.js";
export { UploadAborter } from "./store/upload-aborter.js";
export { type CopyFilesOptions, type CopyProgress, copyFiles, MAX_NAMED_FAILURES } from "./write/copy-files.js";
export { type RemoveFileOptions, removeFile } from "./write/remove-file.js";
export { renameFile } from "./write/rename-file.js";
export { type WriteFileOptions, type WriteOptions, writeFile } from "./write/write-file.js";
export type { WrittenFile } from "./write/written-file.js";

/**
 * Finds all Markdown and text documents below a directory, in a fixed order. Type declarations count as documents
 * because of their comments.
 */
import { readdirSync } from "node:fs";
import { join } from "node:path";

const DOCUMENT =
	/(?:\.(?:md|markdown|txt|rst)|\.d\.[cm]?ts|^(?:readme|licen[cs]e|changelog|notice|authors|contributing|copying)(?:[.-][\w-]+)?)$/i;
const CODE = /(?<!\.d)\.(?:[cm]?[jt]sx?|json|map|ya?ml|css|html)$/i;

/** Links are not followed, so no document is found twice. */
export const findDocuments = (folder: string): string[] =>
	readdirSync(folder, { withFileTypes: true })
		.sort((a, b) => (a.name < b.name ? -1 : 1))
		.flatMap((entry) => {
			if (entry.isDirectory()) return findDocuments(join(folder, entry.name));
			return entry.isFile() && DOCUMENT.test(entry.name) && !CODE.test(entry.name) ? join(folder, entry.name) : [];
		});

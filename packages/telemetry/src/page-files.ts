/** The files of the dashboard, unchanged from the directory `page`. */
import { readFileSync } from "node:fs";
import { extname } from "node:path";

interface PageFile {
	readonly type: string;
	readonly text: string;
}

const TYPES: Readonly<Record<string, string>> = {
	".html": "text/html; charset=utf-8",
	".css": "text/css; charset=utf-8",
	".mjs": "text/javascript; charset=utf-8",
	".svg": "image/svg+xml",
};

/** Each address is written in full, because the bundler looks for them. */
const FILES: Readonly<Record<string, URL>> = {
	"/": new URL("../page/dashboard.html", import.meta.url),
	"/dashboard.css": new URL("../page/dashboard.css", import.meta.url),
	"/dashboard.mjs": new URL("../page/dashboard.mjs", import.meta.url),
	"/elements.mjs": new URL("../page/elements.mjs", import.meta.url),
	"/charts.mjs": new URL("../page/charts.mjs", import.meta.url),
	"/cluster-links.mjs": new URL("../page/cluster-links.mjs", import.meta.url),
	"/cluster-page.mjs": new URL("../page/cluster-page.mjs", import.meta.url),
	"/data-lists.mjs": new URL("../page/data-lists.mjs", import.meta.url),
	"/failures-table.mjs": new URL("../page/failures-table.mjs", import.meta.url),
	"/metrics-page.mjs": new URL("../page/metrics-page.mjs", import.meta.url),
	"/functions-page.mjs": new URL("../page/functions-page.mjs", import.meta.url),
	"/journal-panel.mjs": new URL("../page/journal-panel.mjs", import.meta.url),
	"/lists-page.mjs": new URL("../page/lists-page.mjs", import.meta.url),
	"/maps-table.mjs": new URL("../page/maps-table.mjs", import.meta.url),
	"/mark.svg": new URL("../page/mark.svg", import.meta.url),
	"/mesh-page.mjs": new URL("../page/mesh-page.mjs", import.meta.url),
	"/node-panel.mjs": new URL("../page/node-panel.mjs", import.meta.url),
	"/overview-address.mjs": new URL("../page/overview-address.mjs", import.meta.url),
	"/overview-page.mjs": new URL("../page/overview-page.mjs", import.meta.url),
	"/placement-page.mjs": new URL("../page/placement-page.mjs", import.meta.url),
	"/subject-view.mjs": new URL("../page/subject-view.mjs", import.meta.url),
	"/task-panel.mjs": new URL("../page/task-panel.mjs", import.meta.url),
	"/task-row.mjs": new URL("../page/task-row.mjs", import.meta.url),
	"/tasks-page.mjs": new URL("../page/tasks-page.mjs", import.meta.url),
	"/problem-row.mjs": new URL("../page/problem-row.mjs", import.meta.url),
};

export const pageFiles: ReadonlyMap<string, PageFile> = new Map(
	Object.entries(FILES).map(([path, url]) => [
		path,
		{ type: TYPES[extname(url.pathname)]!, text: readFileSync(url, "utf8") },
	]),
);

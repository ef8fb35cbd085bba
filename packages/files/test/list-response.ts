/** What an S3-compatible store returns when it is asked for the keys of a bucket ("ListObjectsV2"). */
import { readdirSync, statSync } from "node:fs";
import { join, relative } from "node:path";

/** Every regular file below the directory is a key. Links are none. */
function keysIn(folder: string): string[] {
	const found = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
	return found.map((entry) => relative(folder, join(entry.parentPath, entry.name))).sort();
}

const written = (key: string): string => encodeURIComponent(key).replaceAll("%2F", "/").replaceAll("%20", "+");

/** @param max the most entries of one response */
export function listResponse(folder: string, query: URLSearchParams, max: number): string {
	const [prefix, after] = [query.get("prefix") ?? "", query.get("continuation-token") ?? ""];
	const entries = new Map<string, string>();
	for (const key of keysIn(folder).filter((key) => key.startsWith(prefix))) {
		const end = key.indexOf(query.get("delimiter") ?? "\0", prefix.length) + 1;
		const entry = end === 0 ? key : key.slice(0, end);
		const { ino, mtime, mtimeNs, size } = statSync(join(folder, key), { bigint: true });
		const about = `<LastModified>${mtime.toISOString()}</LastModified><ETag>&quot;${ino}-${mtimeNs}&quot;</ETag><Size>${size}</Size>`;
		const one = end === 0 ? `<Contents><Key>${written(key)}</Key>${about}</Contents>` : "";
		entries.set(entry, one || `<CommonPrefixes><Prefix>${written(entry)}</Prefix></CommonPrefixes>`);
	}
	const left = [...entries].filter(([entry]) => entry > after);
	const page = left.slice(0, Math.min(max, Number(query.get("max-keys") ?? 1000)));
	const next = page.length < left.length ? `<NextContinuationToken>${page.at(-1)?.[0]}</NextContinuationToken>` : "";
	const text = page.map(([, entry]) => entry).join("");
	return `<?xml version="1.0"?><ListBucketResult><EncodingType>url</EncodingType>${next}${text}</ListBucketResult>`;
}

/** Describes the tables of the values that nodes keep, and of the files that programs use. */
import { number, plural, size, time, words } from "/elements.mjs";

const inThread = (node, thread) => (thread === undefined ? node : `${node}, thread ${thread}`);
const bytes = (count) => (count === 0 ? number("–", "soft") : number(size(count)));
const sizeOf = (rows) => size(rows.reduce((sum, { byteLength }) => sum + byteLength, 0));

export const objects = {
	heads: ["Value", "Size#", "In", "Node", "Copies on", "Held by"],
	rowsOf: ({ node, answer }) => answer.map((one) => ({ ...one, node, at: `${node} ${one.id}` })),
	weigh: ({ byteLength }) => byteLength,
	say: (_, rows) =>
		rows.length === 0
			? "No values are stored on any node. share() and spawnFn(…).keep() create values that stay on their nodes."
			: `${plural(rows.length, "value")}, ${sizeOf(rows)} in total`,
	draw: ({ of, byteLength, in: where, node, copies, owner }) => [
		words(of ?? "a shared value", of === undefined ? "soft" : ""),
		number(size(byteLength)),
		words(where),
		words(node),
		words(copies.join(", ") || "–", copies.length === 0 ? "soft" : ""),
		words(inThread(owner.node, owner.thread), "soft"),
	],
};

export const files = {
	heads: ["File", "Read#", "Written#", "Last used#", "Program"],
	rowsOf: ({ node, answer }) => answer.map((one) => ({ node, ...one, at: `${one.address} ${one.id}` })),
	say: (_, rows) =>
		rows.length === 0
			? "No program has used a file in the last five minutes. Files used through openFile() and mount() appear here."
			: `${plural(new Set(rows.map(({ address }) => address)).size, "file")} in use in the last five minutes`,
	draw: ({ address, read, written, ago, node, thread }) => [
		words(address),
		bytes(read),
		bytes(written),
		number(ago < 2_000 ? "now" : `${time(ago)} ago`, ago < 2_000 ? "running" : "soft"),
		words(inThread(node, thread)),
	],
};

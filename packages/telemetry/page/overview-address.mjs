/**
 * The overview's state is in the URL, so that the browser's "back" works and people can send it to others:
 * `#overview?function=my-app/resize&task=k3f9x-1`.
 */
export function opened() {
	const words = new URLSearchParams(location.hash.split("?").slice(1).join("?"));
	const read = (name) => words.get(name) ?? undefined;
	return { function: read("function"), node: read("node"), task: read("task") };
}

export function linkTo(next) {
	const words = new URLSearchParams(Object.entries(next).filter(([, value]) => value !== undefined));
	return `#overview${words.size > 0 ? `?${words}` : ""}`;
}

/** Names the line that has called a wrapped function of Node.js or of a library, for warnings. */
const SKEIN = new URL("../..", import.meta.url);
const FRAME = /(?:at |\()(?:async )?((?:file:|\/|[A-Za-z]:[\\/]).*:\d+:\d+)\)?$/;
const MAX_FRAMES = 30;

/** The nearest line of the program's own code, or else that of a package, as `file:line:column`. */
export function findCallingPlace(): string {
	const { stackTraceLimit } = Error;
	const isRaised = Reflect.set(Error, "stackTraceLimit", MAX_FRAMES);
	const { stack } = new Error();
	if (isRaised) Error.stackTraceLimit = stackTraceLimit;
	const places = String(stack)
		.split("\n")
		.flatMap((line) => FRAME.exec(line)?.[1] ?? [])
		.filter((place) => !place.startsWith(SKEIN.href) && !place.startsWith(decodeURI(SKEIN.pathname)));
	const place = places.find((one) => !/[\\/]node_modules[\\/]/.test(one)) ?? places[0] ?? "a module";
	return place.replace(/\?skein[^:]*/, "");
}

// @ts-check
/**
 * Strangers in their own process. Each one connects, sends something that is almost right, and leaves when it is
 * refused or after 20 ms. If the parent sends `{ port, rate, samples }`, there are `rate` strangers per second, or as
 * many as possible if `rate` is 0. With any other message they stop, and the parent gets their number.
 */
import { connect } from "node:net";
import { createMutator, createSeededRandom } from "@skein/testkit";

/** The highest number of strangers that are connected at the same time. */
const AT_ONCE = 64;
/** The milliseconds after which a stranger leaves. */
const DISCONNECT_AFTER_MS = 20;

const mutator = createMutator(createSeededRandom(Number(process.argv[2])));
let isOver = true;
let made = 0;
let open = 0;

process.on("message", (/** @type {any} */ told) => {
	if (told.port !== undefined) {
		isOver = false;
		made = 0;
		attack(
			told.port,
			told.rate,
			told.samples.map((/** @type {string} */ hex) => Buffer.from(hex, "hex")),
		);
	} else {
		isOver = true;
		process.send?.(made);
	}
});

/** @param {number} port @param {number} rate @param {readonly Buffer[]} samples */
function attack(port, rate, samples) {
	const begin = performance.now();
	const next = () => {
		if (isOver) return;
		const due = rate === 0 ? Number.POSITIVE_INFINITY : ((performance.now() - begin) / 1000) * rate;
		while (open < AT_ONCE && made < due) visit(port, mutator.mutate(samples));
		setTimeout(next, 1);
	};
	next();
}

/** @param {number} port @param {Buffer} words */
function visit(port, words) {
	made += 1;
	open += 1;
	// The strangers use many addresses, because one address would run out of ports.
	const socket = connect({ port, host: "127.0.0.1", localAddress: `127.0.1.${1 + (made % 200)}` });
	const timer = setTimeout(() => socket.resetAndDestroy(), DISCONNECT_AFTER_MS);
	socket.on("error", () => {});
	socket.on("close", () => {
		clearTimeout(timer);
		open -= 1;
	});
	socket.on("connect", () => socket.write(words));
	socket.resume();
}
// The parent has ended.
process.on("disconnect", () => process.exit());

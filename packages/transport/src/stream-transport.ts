/**
 * Creates a transport from two functions: one connects a byte stream, and the other listens for them. Framing,
 * handshake, keep-alive and limits are the same for all such transports.
 */
import {
	type Clock,
	type Hello,
	KeepAlive,
	type Link,
	type LinkSetup,
	type Listener,
	type ListenOptions,
	realClock,
	SkeinError,
	type Transport,
} from "@skein/kernel";
import type { ByteStream } from "./byte-stream.js";
import { BROKE, createHandshake, HUNG_UP } from "./handshake/handshake.js";
import { HandshakeQueue } from "./handshake/handshake-queue.js";
import { createStreamLink } from "./link/stream-link.js";
import type { TransportObserver } from "./transport-options.js";

export interface StreamTransportOptions {
	/** The scheme without a colon. */
	readonly scheme: string;
	/** Rejects with SKEIN_TRANSPORT_ADDRESS or _UNREACHABLE. After `signal` has fired, the result is not used. */
	connect(uri: string, signal: AbortSignal): Promise<ByteStream>;
	/** Rejects with SKEIN_TRANSPORT_ADDRESS, _IN_USE or _INSECURE. */
	listen(uri: string, onStream: (stream: ByteStream) => void, options: StreamListenOptions): Promise<Listener>;
	/** What a dialler can do if the peer closes the connection without a message. This is added to the error. */
	readonly hangUpHint?: string | undefined;
	/** Default: the machine's clock. */
	readonly clock?: Clock | undefined;
	readonly observer?: TransportObserver | undefined;
}

export interface StreamListenOptions extends ListenOptions {
	/**
	 * Whether new connections are turned away without a handshake. A transport can check this if it can then avoid
	 * creating a stream.
	 */
	readonly isFull: () => boolean;
}

export function createStreamTransport(options: StreamTransportOptions): Transport {
	return {
		scheme: options.scheme,
		listen: (uri, setup, onLink, listenOptions = {}) => listen({ ...options, setup, onLink }, uri, listenOptions),
		dial: (uri, setup) => dial({ ...options, setup }, uri),
	};
}

interface Dialler extends StreamTransportOptions {
	readonly setup: LinkSetup;
}

interface Acceptor extends Dialler {
	onLink(link: Link): void;
}

async function dial(dialler: Dialler, uri: string): Promise<Link> {
	const alive = new KeepAlive();
	if (dialler.setup.inBackground !== true) alive.hold();
	try {
		return await connectAndShakeHands(dialler, uri);
	} finally {
		alive.close();
	}
}

/** One time limit covers both steps. */
async function connectAndShakeHands(dialler: Dialler, uri: string): Promise<Link> {
	const clock = dialler.clock ?? realClock;
	const timeout = dialler.setup.limits.handshakeTimeout;
	const begin = clock.now();
	const stream = await connectWithin(dialler, uri, timeout);
	stream.hold(dialler.setup.inBackground !== true);
	return new Promise((resolve, reject) => {
		const handshake = createHandshake({
			stream,
			side: "dials",
			hello: createHello(dialler.setup),
			timeout: Math.max(0, timeout - (clock.now() - begin)),
			clock,
			onDone: (peer, rest) => resolve(createLink(dialler, { stream, peer, rest })),
			onFailed: (error) => reject(nameAddress(uri, error, dialler.hangUpHint)),
		});
		handshake.start();
	});
}

function connectWithin(dialler: Dialler, uri: string, timeout: number): Promise<ByteStream> {
	const late = new AbortController();
	return new Promise((resolve, reject) => {
		const timer = (dialler.clock ?? realClock).schedule(timeout, () => {
			late.abort();
			reject(new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", `${uri} did not respond within ${timeout} ms`));
		});
		dialler
			.connect(uri, late.signal)
			.then((stream) => (late.signal.aborted ? stream.destroy() : resolve(stream)), reject)
			.finally(() => timer.cancel());
	});
}

async function listen(acceptor: Acceptor, uri: string, options: ListenOptions): Promise<Listener> {
	const handshakes = new HandshakeQueue(acceptor.clock ?? realClock, acceptor.setup.limits);
	const onStream = (stream: ByteStream) => accept(acceptor, stream, handshakes);
	const listener = await acceptor.listen(uri, onStream, { ...options, isFull: () => handshakes.isFull });
	return {
		address: listener.address,
		async close() {
			const closed = listener.close();
			handshakes.cancelAll(`${listener.address} no longer accepts links`);
			await closed;
		},
	};
}

function accept(acceptor: Acceptor, stream: ByteStream, handshakes: HandshakeQueue): void {
	stream.hold(false);
	const handshake = createHandshake({
		stream,
		side: "listens",
		hello: createHello(acceptor.setup),
		timeout: acceptor.setup.limits.handshakeTimeout,
		clock: acceptor.clock ?? realClock,
		onDone(peer, rest) {
			handshakes.remove(handshake);
			hand(createLink(acceptor, { stream, peer, rest }), acceptor);
		},
		onFailed(error) {
			handshakes.remove(handshake);
			acceptor.observer?.onRefused?.(error);
		},
	});
	handshakes.add(handshake);
}

/** If the owner throws, it has not taken the link. */
function hand(link: Link, acceptor: Acceptor): void {
	try {
		acceptor.onLink(link);
	} catch (error) {
		void link.close(error instanceof Error ? error : new Error(String(error)));
	}
}

interface CompletedHandshake {
	readonly stream: ByteStream;
	readonly peer: Hello;
	readonly rest: Uint8Array;
}

function createLink({ setup, clock = realClock, observer }: Dialler, { stream, peer, rest }: CompletedHandshake): Link {
	const onWrite = observer?.onWrite?.bind(observer);
	const onRead = observer?.onRead?.bind(observer);
	const { limits, askPeer } = setup;
	const { identity } = stream;
	const hooks = { ...(askPeer && { askPeer }), ...(onWrite && { onWrite }), ...(onRead && { onRead }) };
	return createStreamLink({ stream, peer, identity, limits, clock, ...hooks }, rest);
}

/** The hello must promise exactly what the reader accepts. */
const createHello = (setup: LinkSetup) => (): Hello => {
	const hello = setup.hello();
	return { ...hello, maxFrame: Math.min(hello.maxFrame, setup.limits.maxFrame) };
};

function nameAddress(uri: string, error: SkeinError, hint?: string): SkeinError {
	const wantsMore = hint !== undefined && [BROKE, HUNG_UP].includes(error.message);
	const why = wantsMore ? `${error.message}. ${hint}` : error.message;
	const details = { ...error.details, uri, ...(wantsMore && { refusal: "refused" }) };
	return new SkeinError(error.code, `${uri}: ${why}`, { cause: error, details });
}

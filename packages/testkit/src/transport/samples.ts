/** What the cases send: frames in which any damaged byte can be found, and HELLO messages. */
import {
	FrameKind,
	frameCall,
	frameKind,
	frameLength,
	HEADER_BYTES,
	type Hello,
	type LinkLimits,
	type LinkSetup,
	writeHeader,
} from "@skein/kernel";

/** A frame whose `payloadBytes` bytes can be computed from `call`. */
export function createSampleFrame(call: number, payloadBytes = 0, kind: FrameKind = FrameKind.call): Uint8Array {
	const frame = new Uint8Array(HEADER_BYTES + payloadBytes);
	writeHeader(new DataView(frame.buffer), 0, { kind, call, target: call, attempt: call & 0xff }, payloadBytes);
	for (let i = HEADER_BYTES; i < frame.length; i += 1) frame[i] = patternAt(call, i);
	return frame;
}

const patternAt = (call: number, index: number): number => (call * 31 + index + (index >>> 8) * 7) & 0xff;

export interface SeenFrame {
	readonly call: number;
	readonly length: number;
	readonly kind: number;
	/** Whether every byte is as it was created. */
	readonly isIntact: boolean;
}

/** The frames of a run. If a run ends inside a frame, that frame counts as damaged. */
export function readFrames(bytes: Uint8Array, start: number, end: number): SeenFrame[] {
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
	const frames: SeenFrame[] = [];
	for (let at = start; at < end; at += frameLength(view, at)) {
		const length = frameLength(view, at);
		const call = frameCall(view, at);
		if (length < HEADER_BYTES) return [...frames, { call, length, kind: frameKind(view, at), isIntact: false }];
		const isIntact = at + length <= end && hasPattern(bytes, at, length);
		frames.push({ call, length, kind: frameKind(view, at), isIntact });
	}
	return frames;
}

function hasPattern(bytes: Uint8Array, at: number, length: number): boolean {
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
	const call = frameCall(view, at);
	for (let i = HEADER_BYTES; i < length; i += 1) if (bytes[at + i] !== patternAt(call, i)) return false;
	return true;
}

const LIMITS: LinkLimits = {
	maxFrame: 1024 * 1024,
	handshakeTimeout: 5_000,
	maxHandshakes: 1_024,
	handshakesPerSecond: 500,
	frameTimeout: 5_000,
	pingInterval: 2_000,
	idleTimeout: 10_000,
	busyTimeout: 300_000,
	highWaterMark: 256 * 1024,
};

/** The nodes that the suite links. */
export interface SampleSetup {
	readonly hello?: Partial<Hello>;
	readonly limits?: Partial<LinkLimits>;
}

export function createSampleSetup(name: string, { hello, limits }: SampleSetup = {}): LinkSetup {
	const all = { ...LIMITS, ...limits };
	return { limits: all, hello: () => ({ ...createSampleHello(name), maxFrame: all.maxFrame, ...hello }) };
}

export function createSampleHello(name: string): Hello {
	return {
		protocol: 1,
		features: [],
		node: {
			name,
			labels: { zone: "eu-1", empty: "" },
			taints: [
				{ key: "gpu", value: "true", effect: "NoSchedule" },
				{ key: "old", effect: "NoExecute" },
			],
			capacity: { cpu: 8, memory: 2 ** 40, gpu: 0.5 },
			threads: 4,
		},
		state: { free: { cpu: 7.25, memory: 0 }, running: 3, draining: false },
		instance: `instance of ${name}`,
		functions: [],
		maxFrame: LIMITS.maxFrame,
		address: "",
	};
}

/** What the suite needs to know about the transport under test. */
import type { Transport } from "@skein/kernel";

export interface TransportHarness {
	readonly transport: Transport;
	/** An address to listen on. Each call returns another one, or one that chooses something free. */
	address(): string;
	/** A valid address where nobody ever listens. */
	readonly nobody: string;
}

export interface TransportCapabilities {
	/** True if `onWrite` is called, and otherwise the reason why it cannot be. */
	readonly countsWrites: true | string;
}

export interface TransportSuiteOptions {
	/** Called once for each case. `onWrite` must be called for each write to a stream. */
	make(onWrite: () => void): TransportHarness;
	readonly capabilities: TransportCapabilities;
	/** If something has not happened after this many milliseconds, the suite assumes that it will not. Default 10,000. */
	readonly stepTimeout?: number;
	/**
	 * Why the transport cannot be tested here, such as `missing nats-server: …`. Every case is then skipped with this
	 * reason.
	 */
	readonly missing?: string | undefined;
}

/** One behaviour. It rejects if the transport does not have it, within a few times the `stepTimeout`. */
export interface TransportCase {
	readonly name: string;
	readonly needs?: keyof TransportCapabilities;
	run(options: TransportSuiteOptions): Promise<void>;
}

/** How deep and how large an encoded value may be; the same limits hold for encoding and for decoding. */

export interface CodecLimits {
	/**
	 * How deep containers may be nested. The codec is recursive, so more than a few thousand levels could overflow the
	 * stack. Default 512.
	 */
	readonly maxDepth: number;
	/** The maximum number of members of one array, object, Map or Set. Default 16,777,216, which is also the most that a Map can hold. */
	readonly maxCollection: number;
	/** The maximum number of bytes of one encoded message. Default 256 MiB. */
	readonly maxBytes: number;
	/** The maximum number of bytes of one bigint. Default 64 KiB, because arithmetic on larger ones blocks the thread. */
	readonly maxBigInt: number;
}

export const defaultCodecLimits: CodecLimits = {
	maxDepth: 512,
	maxCollection: 16_777_216,
	maxBytes: 256 * 1024 * 1024,
	maxBigInt: 64 * 1024,
};

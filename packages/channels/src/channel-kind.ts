/**
 * Channels as values that can be sent. Threads of this process get the same ring. A channel over a socket is connected
 * from wherever it arrives.
 */
import { threadId } from "node:worker_threads";
import { registerValueKind, ValueNotReady } from "@skein/runtime/seam";
import { fromSent, type SentMemory, toSend } from "./arithmetic/shared-memory.js";
import type { ChannelSettings } from "./channel.js";
import type { MappedFile } from "./mapped/map-file.js";
import type { MessageDescription } from "./message/message-type.js";
import { typeOf } from "./message/type-of.js";
import { joinChannel } from "./open-channel.js";
import { openRing } from "./ring/create-ring.js";

import { enterRing, openMemory } from "./ring/ring-memory.js";
import { RingChannel } from "./ring-channel.js";
import type { WireOptions } from "./socket/socket-options.js";
import { SocketChannel } from "./socket-channel.js";

type Parts = readonly [
	of: MessageDescription,
	settings: Omit<ChannelSettings<unknown>, "of" | "features"> & {
		readonly file?: MappedFile;
		readonly wishes?: WireOptions;
	},
	/** The memory of the ring, which only threads of this program can get in this way. */
	shared: SentMemory | undefined,
];

registerValueKind<RingChannel<unknown> | SocketChannel<unknown>>({
	tag: "skein.channel",
	is: (value) => value instanceof RingChannel || value instanceof SocketChannel,
	write(channel, out) {
		if (channel instanceof SocketChannel && !channel.isOpen) {
			throw new ValueNotReady(`the channel ${channel.address}, which is still opening,`, channel.opened);
		}
		const { address, of, whenFull } = channel;
		const ring = channel instanceof SocketChannel ? channel.inner : channel;
		const [secret, file] = [channel instanceof SocketChannel ? channel.secret : undefined, ring?.file];
		const features = channel instanceof SocketChannel ? channel.features : undefined;
		const { slots = channel.slots } = ring?.memory ?? {};
		const more = { ...(secret && { secret }), ...(file && { file }), ...(features && { wishes: features }) };
		const settings = { address, slots, whenFull, ...more };
		const isInProgram = channel instanceof RingChannel && file === undefined;
		out.add([of.description, settings, isInProgram ? toSend(channel.memory.shared) : undefined] satisfies Parts);
	},
	read(input) {
		const [description, { file, wishes: features, ...rest }, shared] = input.next() as Parts;
		const settings = { ...rest, ...(features && { features }), of: typeOf(description) };
		if (shared === undefined) return joinChannel(settings, file);
		const memory = openMemory(fromSent(shared), { slots: settings.slots, messageBytes: settings.of.bytes });
		const ring = openRing(memory, enterRing(memory, threadId));
		return new RingChannel({ ...settings, to: ring, from: ring });
	},
});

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
import { SocketChannel } from "./socket-channel.js";

type Parts = readonly [
	of: MessageDescription,
	settings: Omit<ChannelSettings<unknown>, "of"> & { readonly file?: MappedFile },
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
		const wishes = channel instanceof SocketChannel ? channel.wishes : undefined;
		const { slots = channel.slots } = ring?.memory ?? {};
		const more = { ...(secret && { secret }), ...(file && { file }), ...(wishes && { wishes }) };
		const settings = { address, slots, whenFull, ...more };
		const isInProgram = channel instanceof RingChannel && file === undefined;
		out.add([of.description, settings, isInProgram ? toSend(channel.memory.shared) : undefined] satisfies Parts);
	},
	read(input) {
		const [description, { file, ...rest }, shared] = input.next() as Parts;
		const settings = { ...rest, of: typeOf(description) };
		if (shared === undefined) return joinChannel(settings, file);
		const memory = openMemory(fromSent(shared), { slots: settings.slots, messageBytes: settings.of.bytes });
		const ring = openRing(memory, enterRing(memory, threadId));
		return new RingChannel({ ...settings, to: ring, from: ring });
	},
});

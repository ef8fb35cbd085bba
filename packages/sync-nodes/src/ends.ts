/** The ends of channels as sources and sinks: what stays in the thread that gives an end away, and what the function gets. */
import { errorMessage, listenForAbort, SkeinError } from "@skein/kernel";
import {
	CancellationToken,
	type EndKind,
	mpsc,
	type OneshotReceiver,
	type OneshotSender,
	oneshot,
	type Queue,
	type Receiver,
	type TransferredEnd,
	type WatchReceiver,
	type WatchSender,
	watch,
} from "@skein/sync/ends";
import { openQueue, queueSink, receiverSource, type Sink, type Source } from "./flow.js";

export interface Flows {
	/** What leaves this thread. */
	readonly source?: Source | undefined;
	/** What arrives in this thread. */
	readonly sink?: Sink | undefined;
}

/** What stays here of an end that was given away. */
export function flowsOf({ kind, end }: TransferredEnd): Flows {
	switch (kind) {
		case "sender":
			return { sink: queueSink(end as Queue<unknown>) };
		case "receiver":
			return { source: receiverSource(end as Receiver<unknown>) };
		case "oneshot-sender":
			return { sink: oneshotSink(end as OneshotSender<unknown>) };
		case "oneshot-receiver":
			return { source: oneshotSource(end as OneshotReceiver<unknown>) };
		case "watch-sender":
			return { sink: watchSink(end as WatchSender<unknown>) };
		case "watch-receiver":
			return { source: watchSource(end as WatchReceiver<unknown>) };
		case "token":
			return { source: tokenSource(end as CancellationToken), sink: tokenSink(end as CancellationToken) };
	}
}

/** Creates the end that a function gets. */
export function createEnd(kind: EndKind, start: unknown): Flows & { readonly end: object } {
	switch (kind) {
		case "sender": {
			const [end, receiver] = mpsc(start as number);
			return { end, source: receiverSource(receiver) };
		}
		case "receiver": {
			const { sink, receiver } = openQueue(start as number);
			return { end: receiver, sink };
		}
		case "oneshot-sender": {
			const [end, receiver] = oneshot();
			return { end, source: oneshotSource(receiver) };
		}
		case "oneshot-receiver": {
			const [sender, end] = oneshot();
			return { end, sink: oneshotSink(sender) };
		}
		case "watch-sender": {
			const [end, receiver] = watch(start);
			return { end, source: watchSource(receiver) };
		}
		case "watch-receiver": {
			const [sender, end] = watch(start);
			return { end, sink: watchSink(sender) };
		}
		case "token": {
			const end = new CancellationToken();
			if (start !== undefined) cancel(end, start);
			return { end, source: tokenSource(end), sink: tokenSink(end) };
		}
	}
}

function oneshotSource(receiver: OneshotReceiver<unknown>): Source {
	let isTaken = false;
	return {
		async take() {
			if (isTaken) return [];
			isTaken = true;
			const [end] = await Promise.allSettled([receiver.receive()]);
			return end.status === "fulfilled" ? [end.value] : [];
		},
		close: () => receiver.close(),
	};
}

const oneshotSink = (sender: OneshotSender<unknown>): Sink => ({
	window: 1,
	push(value) {
		if (!sender.isClosed()) sender.send(value);
	},
	closed: sender.closed(),
	end: () => sender.close(),
	drop: () => undefined,
});

function watchSource(receiver: WatchReceiver<unknown>): Source {
	const changes = receiver.changes();
	return {
		async take() {
			const { done, value } = await changes.next();
			return done === true ? [] : [value];
		},
		close: () => receiver.close(),
	};
}

const watchSink = (sender: WatchSender<unknown>): Sink => ({
	window: 16,
	push: (value) => void sender.sendReplace(value),
	closed: sender.closed(),
	end: () => sender.close(),
	drop: () => undefined,
});

/** Only the text of a reason is sent, because a reason may be anything. */
const reasonOf = ({ signal: { reason } }: Pick<CancellationToken, "signal">): string => errorMessage(reason);

const cancel = (token: CancellationToken, why: unknown): void =>
	token.cancel(new SkeinError("SKEIN_TASK_CANCELLED", String(why)));

/** Gives one value, the reason as a string, when the token is cancelled. */
function tokenSource({ signal }: CancellationToken): Source {
	const [sender, receiver] = mpsc<string>(1);
	const onAbort = (): void => {
		sender.trySend(reasonOf({ signal }));
		sender.close();
	};
	if (signal.aborted) onAbort();
	else listenForAbort(signal, onAbort);
	return {
		...receiverSource(receiver),
		close() {
			signal.removeEventListener("abort", onAbort);
			sender.close();
		},
	};
}

const tokenSink = (token: CancellationToken): Sink => ({
	window: 1,
	push: (why) => cancel(token, why),
	closed: new Promise(() => undefined),
	end: () => undefined,
	drop: () => undefined,
});

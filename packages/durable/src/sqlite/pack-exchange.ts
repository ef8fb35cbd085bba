/** Converts an exchange and its outcome to flat messages, for their way to the store's thread and back. */
import type { NewEntry } from "../journal/stored-journal.js";
import type { NewRun } from "../run-store.js";
import type { Attempt } from "../sql/attempt-writes.js";
import type { Claim, Exchange, Outcome, Reply, Request } from "../sql/exchange.js";
import type { WriteValues } from "../sql/sql-session.js";
import { type FlatMessage, FlatReader, FlatWriter } from "./flat-message.js";
import { packHints, unpackHints } from "./pack-hints.js";

interface Packer<Values> {
	write(out: FlatWriter, values: Values): unknown;
	read(input: FlatReader): Values;
}

/** The writes that most runs make. The values of all others are cloned. */
const FREQUENT: { readonly [K in "add" | "addEntries" | "complete"]: Packer<WriteValues<K>> } = {
	add: {
		write: (out, [run]) => out.value(JSON.stringify({ ...run, args: 0 })).bytes(run.args),
		read(input) {
			const run = JSON.parse(input.value()) as Omit<NewRun, "args"> & { args: Uint8Array };
			run.args = input.bytes();
			return [run];
		},
	},
	addEntries: {
		write: (out, [attempt, entries, last]) => writeAttempt(out, attempt).list(entries, writeEntry).value(last),
		read: (input) => [readAttempt(input), input.list(readEntry), input.value()],
	},
	complete: {
		write: (out, [attempt, result, functionId]) => writeAttempt(out, attempt).bytes(result).value(functionId),
		read: (input) => [readAttempt(input), input.bytes(), input.value()],
	},
};
const NAMES: readonly string[] = Object.keys(FREQUENT);
const PACKERS: readonly Packer<Request["values"]>[] = Object.values(FREQUENT);

export const packExchange = ({ requests, ...rest }: Exchange): FlatMessage =>
	new FlatWriter().value(rest).list(requests, writeRequest).end();

export function unpackExchange(message: FlatMessage): Exchange {
	const input = new FlatReader(message);
	return { ...input.value<Omit<Exchange, "requests">>(), requests: input.list(readRequest) };
}

export const packOutcome = ({ replies, claims, hints, ...rest }: Outcome): FlatMessage =>
	new FlatWriter().value(rest).list(replies, writeReply).list(claims, writeClaim).value(packHints(hints)).end();

export function unpackOutcome(message: FlatMessage): Outcome {
	const input = new FlatReader(message);
	return {
		...input.value<Omit<Outcome, "replies" | "claims" | "hints">>(),
		replies: input.list(readReply),
		claims: input.list(readClaim),
		hints: unpackHints(input.value()) as Outcome["hints"],
	};
}

function writeRequest(out: FlatWriter, request: Request): void {
	const index = NAMES.indexOf(request.operation);
	if (index < 0) out.value(request);
	else PACKERS[index]!.write(out.value(index).value(request.number), request.values);
}

function readRequest(input: FlatReader): Request {
	const first = input.value<number | Request>();
	if (typeof first !== "number") return first;
	return { number: input.value(), operation: NAMES[first]!, values: PACKERS[first]!.read(input) };
}

const writeAttempt = (out: FlatWriter, { id, token, others }: Attempt): FlatWriter =>
	out.value(id).value(token).value(others);
const readAttempt = (input: FlatReader): Required<Attempt> => ({
	id: input.value(),
	token: input.value(),
	others: input.value(),
});

const writeEntry = (out: FlatWriter, entry: NewEntry): FlatWriter =>
	out.value(JSON.stringify({ ...entry, bytes: 0 })).bytes(entry.bytes);

function readEntry(input: FlatReader): NewEntry {
	const entry = JSON.parse(input.value()) as Omit<NewEntry, "bytes"> & { bytes: Uint8Array };
	entry.bytes = input.bytes();
	return entry;
}

const writeReply = (out: FlatWriter, { number, value, error }: Reply): FlatWriter =>
	out.value(number).value(value).value(error);
const readReply = (input: FlatReader): Required<Reply> => ({
	number: input.value(),
	value: input.value(),
	error: input.value(),
});

const writeClaim = (out: FlatWriter, { id, token, isRanked, isNew, head, args }: Claim): FlatWriter =>
	out.value(id).value(token).value(isRanked).value(isNew).value(head).bytes(args);

const readClaim = (input: FlatReader): Required<Claim> => ({
	id: input.value(),
	token: input.value(),
	isRanked: input.value(),
	isNew: input.value(),
	head: input.value(),
	args: input.bytes(),
});

/**
 * Reads a kept result for a task, and asks the caller for another one if it is lost. The caller decides whether the task waits until
 * the result was computed again, or fails and may be retried.
 *
 * A1  a caller responds to each request at once and in order. If it does not, it may have ended, and the task fails.
 */
import { ByteWriter, completeValue, decodeValue, encodeValue, readingFor, takeLate } from "@skein/codec";
import { copyBytes, type Frame, findPayload, isSkeinError, listenForAbort, wait } from "@skein/kernel";
import { findCurrentTask, type KeptOffer, type LostArgumentResponse, type RunningTask } from "@skein/runtime/seam";
import type { ObjectAddress } from "./object-address.js";
import { readObject } from "./read-object.js";

/** The delay between two requests, and the timeout for the caller's response. */
const [RETRY_DELAY_MS, RESPONSE_TIMEOUT_MS] = [100, 10_000];

/** Returns the value, or a promise of it. */
export function readArgument(address: ObjectAddress): unknown {
	const value = readObject(address, readingFor?.());
	const task = address.of !== undefined && value instanceof Promise ? findCurrentTask() : undefined;
	if (task === undefined) return value;
	return (value as Promise<unknown>).catch(async (error: unknown) => {
		while (isSkeinError(error, "SKEIN_OBJECT_GONE") && !task.isOver && !task.aborted) {
			const [word, what] = await requestArgument(task, address.id);
			if (word === "value") return what;
			if (word === "error") throw what;
			if (word === "fail") break;
			await wait(task.clock, RETRY_DELAY_MS);
		}
		throw error;
	});
}

/** @param notification where the result of the task is, or the id of an object that is lost */
export function notifyCaller(task: RunningTask, notification: KeptOffer | string): void {
	const writer = new ByteWriter(256);
	encodeValue(writer, notification, "the notification");
	task.tellOfKept(copyBytes(writer.bytes, 0, writer.position));
}

/** The pending requests of each task, oldest first (A1). */
const requests = new WeakMap<RunningTask, ((response: Frame) => void)[]>();

function requestArgument(task: RunningTask, id: string): Promise<LostArgumentResponse> {
	const open = requests.get(task) ?? [];
	requests.set(task, open);
	task.answered = (frame) => open.shift()?.(frame);
	return new Promise((resolve, reject) => {
		const fail = (): void => resolve(["fail"]);
		const timer = task.clock.schedule(RESPONSE_TIMEOUT_MS, fail);
		listenForAbort(task.ownSignal, fail);
		open.push((frame) => {
			timer.cancel();
			task.ownSignal.removeEventListener("abort", fail);
			task.enter(() => decodeResponse(frame)).then(resolve, reject);
		});
		notifyCaller(task, id);
	});
}

/** The value in it is read like an argument, so the task asks again if that is lost, too. */
async function decodeResponse(frame: Frame): Promise<LostArgumentResponse> {
	const { bytes, start, end } = findPayload(frame);
	const response = decodeValue(bytes, start, end) as LostArgumentResponse;
	const late = takeLate();
	return late === undefined ? response : completeValue(response, late);
}

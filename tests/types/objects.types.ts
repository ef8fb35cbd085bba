/** A shared value can be an argument if the parameter has the type of the value, and only there. */
import { distributed, type JoinHandle, place, spawnBlocking, spawnFn, spawnStream } from "skein";
import { type Shared, share } from "skein/objects";

type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;
const same = <A, B>(_: Same<A, B>): void => undefined;

interface Model {
	readonly weights: Float32Array;
}
const score = distributed((model: Model, batch: readonly number[], scale = 1): number => {
	return model.weights[batch[0] ?? 0]! * scale;
});
const sum = distributed((numbers: Float64Array, ...more: Float64Array[]): number => numbers.length + more.length);
const scan = distributed(async function* (model: Model): AsyncGenerator<number> {
	yield* model.weights;
});

const model = await share({ weights: new Float32Array(3) });
same<typeof model, Shared<{ weights: Float32Array<ArrayBuffer> }>>(true);
const numbers = await share(new Float64Array(3));

const scored = spawnFn(score, model, [1]);
same<typeof scored, JoinHandle<number>>(true);
spawnFn(score, await share({ weights: new Float32Array(3), name: "further members do no harm" }), [1], 2);
spawnBlocking(score, model, await share([1]));
place().inZone("eu-1").spawnFn(sum, numbers, new Float64Array(1), numbers);
for await (const weight of spawnStream(scan, model)) same<typeof weight, number>(true);
const [first, second] = place().spawnGroup([
	[score, model, [1]],
	[sum, numbers],
]);
same<typeof first, JoinHandle<number>>(true);
same<typeof second, JoinHandle<number>>(true);
// @ts-expect-error a shared value of another type in a group
place().spawnGroup([[score, numbers, [1]]]);

// @ts-expect-error a shared value of another type
spawnFn(score, numbers, [1]);
// @ts-expect-error a shared value is not a plain value
score(model, [1]);
// @ts-expect-error an argument is missing
spawnFn(score, model);
// @ts-expect-error a wrong argument next to a shared one
spawnFn(score, model, "1");

type Json = number | Json[] | { readonly [key: string]: Json };
const sumAll = distributed((parts: Float64Array[], more: { byName: Map<string, Model>; json?: Json }): number => {
	return parts.length + more.byName.size;
});
spawnFn(sumAll, [numbers, new Float64Array(1)], { byName: new Map([["one", model]]), json: [{ deep: [1] }] });
// @ts-expect-error a shared value of another type inside an array
spawnFn(sumAll, [model], { byName: new Map() });
// @ts-expect-error a member is missing next to a shared value
spawnFn(sumAll, [numbers], {});

// A function may return what it has shared or kept. Its caller gets the value.
const made = distributed(() => spawnFn(sum, numbers).keep());
same<Awaited<ReturnType<typeof callMade>>, number>(true);
const callMade = async () => await spawnFn(made);
const again = spawnFn(made).keep();
same<typeof again, Shared<number>>(true);
interface Made {
	readonly all: Shared<Model>[];
	readonly pair: [string, Shared<number> | undefined];
	readonly json: Json;
}
const inside = await spawnBlocking(distributed(async (): Promise<Made> => ({ all: [], pair: ["", again], json: 1 })));
same<typeof inside.all, Model[]>(true);
same<typeof inside.pair, [string, number | undefined]>(true);
same<typeof inside.json, Json>(true);
const each = distributed(async function* (): AsyncGenerator<Shared<Model>> {
	yield model;
});
for await (const one of spawnStream(each)) same<typeof one, Model>(true);

// Other results keep their types, also in generic code.
const untyped = spawnFn(
	distributed((text: string) => JSON.parse(text)),
	"1",
);
same<typeof untyped, JoinHandle<ReturnType<typeof JSON.parse>>>(true);
export async function sorted<T extends { readonly id: string }>(make: () => T[]): Promise<T[]> {
	const handle = spawnFn(make);
	same<typeof handle, JoinHandle<T[]>>(true);
	return [...(await handle)].sort((one, other) => one.id.localeCompare(other.id));
}
export async function firstOf<T>(make: () => AsyncGenerator<T>): Promise<T | undefined> {
	for await (const one of spawnStream(make)) return one;
	return undefined;
}

/** The steps of the chain. Each has its own loop, because one loop with three callbacks is four times slower. */

export function grow(values: Float64Array, out: Float64Array): Float64Array {
	for (let i = 0; i < values.length; i += 1) out[i] = values[i]! * 2;
	return out;
}

export function shift(values: Float64Array, out: Float64Array): Float64Array {
	for (let i = 0; i < values.length; i += 1) out[i] = values[i]! + 4;
	return out;
}

export function halve(values: Float64Array, out: Float64Array): Float64Array {
	for (let i = 0; i < values.length; i += 1) out[i] = values[i]! / 2;
	return out;
}

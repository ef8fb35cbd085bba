/** Makes a log of 100,000 requests to a shop. One is slow, and one disk has a fault. */
export function* makeLog(): Generator<string> {
	const paths = ["GET /orders/", "GET /customers/", "POST /invoices/"];
	for (let number = 0; number < 100_000; number += 1) {
		const time = new Date(Date.UTC(2026, 0, 1) + 50 * number).toISOString();
		const mixed = (number * 48_271) % 2_147_483_647;
		const milliseconds = number === 45_678 ? 9_800 : 5 + (mixed % 40);
		yield `${time} ${paths[mixed % paths.length]}${mixed % 9_000} 200 ${milliseconds} ms`;
		if (number === 78_901) yield `${time} disk sda: block 7713 cannot be read`;
	}
}

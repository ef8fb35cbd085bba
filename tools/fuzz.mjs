// @ts-check
/**
 * `npm run fuzz` runs the fuzz tests with many inputs: 1,000,000 for each decoder, and 100,000 strangers on real
 * sockets. In `npm test` they run with 20,000 and 1,000. `--seed N` chooses other inputs, and `--rounds N` and
 * `--sockets N` other numbers. At the end it prints how long a client of a node waits while such strangers connect
 * (tools/strangers). This is only a measurement, and cannot fail. An input on which a decoder fails is printed in
 * hexadecimal. Add it to packages/transport/test/fuzz/corpus.
 */
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";

const vitest = fileURLToPath(new URL("../node_modules/vitest/vitest.mjs", import.meta.url));
const { values } = parseArgs({
	options: {
		rounds: { type: "string", default: "1000000" },
		sockets: { type: "string", default: "100000" },
		seed: { type: "string", default: String(Math.floor(Math.random() * 2 ** 31)) },
		only: { type: "string", default: "" },
	},
});

const groups = [
	{ files: "packages/transport/test/fuzz", rounds: values.rounds },
	{ files: "packages/transport/test/slow/random-bytes", rounds: values.rounds },
	{ files: "tests/compiler/fuzz", rounds: values.rounds },
	{ files: "packages/runtime/test/fuzz", rounds: values.rounds },
	{ files: "packages/transport-nats/test/slow/hostile", rounds: values.rounds },
	{ files: "packages/transport-tcp/test/slow/hostile-peers", rounds: values.sockets },
	{ files: "tests/e2e/calls/hostile-streams", rounds: values.sockets },
];

const strangers = "tools/strangers/measure.mjs";
const names = [...groups.map(({ files }) => files), strangers];
if (!names.some((name) => name.includes(values.only))) {
	console.error(`--only "${values.only}" matches none of ${names.join(", ")}`);
	process.exit(2);
}

console.log(`seed ${values.seed}`);
for (const { files, rounds } of groups.filter((group) => group.files.includes(values.only))) {
	const env = { ...process.env, SKEIN_TEST_FUZZ_ROUNDS: rounds, SKEIN_TEST_FUZZ_SEED: values.seed };
	const { status } = spawnSync(process.execPath, [vitest, "run", files], { stdio: "inherit", env });
	if (status !== 0) process.exitCode = 1;
}

if (strangers.includes(values.only)) {
	const program = fileURLToPath(new URL(`../${strangers}`, import.meta.url));
	const { status } = spawnSync(process.execPath, [program, "--seed", values.seed], { stdio: "inherit" });
	if (status !== 0) process.exitCode = 1;
}

import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { ownNetwork } from "./tests/support/own-network.js";
import { testProjects } from "./tools/test-projects.mjs";

// By its path, because the name leads to the root of this repository from here, and not to the installed package.
const plugin = new URL("./node_modules/skein/dist/vitest.js", import.meta.url).href;
const { skein } = (await import(plugin)) as typeof import("skein/vitest");

for (const name of Object.keys(process.env)) if (name.startsWith("AWS_")) delete process.env[name];

const everyProject = {
	// Built packages are imported by node itself, so that tests, worker threads and child processes share one build.
	server: { deps: { external: [/\/packages\/[^/]+\/dist\//] } },
	// No test may ask Amazon or the metadata service of its machine, or use the credentials of whoever runs it. An address
	// "none" is refused before any request, so each test has to name a server of its own.
	env: {
		AWS_EC2_METADATA_DISABLED: "true",
		AWS_ENDPOINT_URL: "none",
		AWS_ENDPOINT_URL_STS: "none",
		AWS_ENDPOINT_URL_SSO: "none",
		AWS_ENDPOINT_URL_SSO_OIDC: "none",
		AWS_CONFIG_FILE: "/dev/null",
		AWS_SHARED_CREDENTIALS_FILE: "/dev/null",
		// With this variable, each process parses all root certificates as it starts, which triples that time.
		// Only npm needs them, and `runCommand` gives them back to it.
		NODE_EXTRA_CA_CERTS: "",
		REGISTRY_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS ?? "",
	},
	setupFiles: ["tests/support/name-open-commands.ts"],
	testTimeout: 120_000,
	hookTimeout: 120_000,
	// The default is a second, which a busy machine passes.
	expect: { poll: { timeout: 60_000 } },
};

/** Keeps vitest's order, except that the projects marked `last` follow the others. */
class ShortFilesLast extends BaseSequencer {
	override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
		const rankOf = ({ project }: TestSpecification): number =>
			testProjects.some(({ name, last }) => last && name === project.name) ? 1 : 0;
		return (await super.sort(files)).sort((a, b) => rankOf(a) - rankOf(b));
	}
}

export default defineConfig({
	test: {
		globalSetup: "tests/support/prepare.ts",
		// Tests wait half of their time, for processes that they start or for time limits. So it takes four workers to
		// keep two cores busy.
		maxWorkers: 4,
		sequence: { sequencer: ShortFilesLast },
		coverage: {
			provider: "v8",
			// A package's tests import its source, and the built files of other packages, which source maps lead back from.
			include: ["packages/*/src/**/*.ts", "packages/*/dist/**/*.js"],
			exclude: ["**/generated/**"],
			reporter: ["html", "json-summary"],
			reportOnFailure: true,
		},
		projects: testProjects.map(({ name, include, exclude = [], shared = false }) => ({
			// What is tested here are programs, which have threads.
			plugins: [skein({ threads: true, stores: "configured" })],
			test: {
				...everyProject,
				name,
				pool: name === ownNetwork.name ? ownNetwork : "forks",
				include,
				isolate: !shared,
				exclude: ["**/node_modules/**", ...exclude],
			},
		})),
	},
});

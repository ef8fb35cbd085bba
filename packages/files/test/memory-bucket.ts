/** The bucket of the testkit, for the running test. */
import { serveMemoryBucket } from "@skein/testkit";
import { onTestFinished, vi } from "vitest";

export const startMemoryBucket = (texts?: Record<string, string>) =>
	serveMemoryBucket({ onTestFinished, stubEnv: vi.stubEnv }, texts);

/** For Jest's `setupFiles`. Calls then run in the thread of the test, so that mocks, spies and coverage work inside tasks. */

const realm = globalThis as unknown as Record<symbol, unknown>;
realm[Symbol.for("skein.ownThread")] = true;
realm[Symbol.for("skein.test")] = {};

export {};

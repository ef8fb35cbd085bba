import { startNatsServer, transportConformance } from "@skein/testkit";
import { createTrust } from "@skein/transport";
import { createNatsTransport } from "@skein/transport-nats";
import { afterAll, describe, it } from "vitest";

const { uri, missing, stop } = await startNatsServer();
afterAll(stop);
const make = (onWrite: () => void) => ({
	transport: createNatsTransport({ observer: { onWrite } }),
	address: () => uri,
	nobody: `${uri}/nobody`,
});

transportConformance({ describe, it }, "nats", { make, missing, capabilities: { countsWrites: true } });

const trust = createTrust({ secret: { secret: "marker of a secret of this test", cluster: "skein" } });
const makeSecret = (onWrite: () => void) => ({
	transport: createNatsTransport({ trust, observer: { onWrite } }),
	address: () => uri,
	nobody: `${uri}/nobody`,
});
transportConformance({ describe, it }, "nats with a secret", {
	make: makeSecret,
	missing,
	capabilities: { countsWrites: true },
});

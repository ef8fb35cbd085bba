/**
 * Dials a node. Its address may have come from a peer, and name a NATS server that this node's configuration does not
 * name, such as that node's own leaf node.
 *
 * D1  Such a node is first dialled through this node's own servers, because connected servers share their subjects.
 * D2  The other server is dialled only if that discloses nothing: the NATS client presents `nats.credentials`, `nats.nkey`
 *     and the client certificate to every server. A password or token belongs to one address, and never goes elsewhere.
 */
import { type Link, SkeinError } from "@skein/kernel";
import { parseAddress } from "@skein/transport";
import type { ResolvedConfig } from "../config/resolved-config.js";
import { ownServers } from "./may-dial.js";

/** If all attempts fail, it rejects with the error of the last one. */
export async function dialNode(
	uri: string,
	config: Pick<ResolvedConfig, "listen" | "discovery" | "nats">,
	dial: (uri: string) => Promise<Link>,
): Promise<Link> {
	if (!uri.startsWith("nats:")) return dial(uri);
	const { servers, name } = parseAddress(uri, "nats");
	const own = ownServers(config);
	if (own.includes(`${servers}`)) return dial(uri);
	let failure: unknown;
	for (const server of own) {
		try {
			const link = await dial(`nats://${server}/${name}`);
			if (link.peer.address === uri) return link;
			await link.close();
		} catch (error) {
			failure = error;
		}
	}
	const { credentials, nkey, tls } = config.nats;
	if ((credentials ?? nkey ?? tls?.cert) === undefined) return dial(uri);
	throw failure ?? createUnnamedError(`nats://${servers}`);
}

function createUnnamedError(server: string): SkeinError {
	const message =
		`the node listens on ${server}, and this node presents its NATS credentials only to the servers in its configuration; ` +
		"if you trust that server, add it to discovery.static";
	return new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", message, { details: { uri: server } });
}

export { createAddedTransport } from "./added-transport.js";
export {
	type Address,
	type AddressOf,
	isLoopback,
	type MemoryAddress,
	type NatsAddress,
	parseAddress,
	type TcpAddress,
	type UnixAddress,
} from "./address/parse-address.js";
export {
	createAddressError,
	createTransports,
	type TransportKind,
	type Transports,
	transportKinds,
} from "./address/transport-kinds.js";
export type { ByteStream, ByteStreamHandlers } from "./byte-stream.js";
export { createTooLongError } from "./frame/frame-checks.js";
export { MAX_HELLO_BYTES, PROTOCOL_VERSION } from "./handshake/preamble.js";
export { connectSocket, listenServer, type ServerTarget, type SocketTarget } from "./socket/sockets.js";
export { createStreamTransport, type StreamListenOptions, type StreamTransportOptions } from "./stream-transport.js";
export type { TransportObserver, TransportOptions } from "./transport-options.js";
export { defaultLinkLimits } from "./transport-options.js";
export type { CertificateOptions } from "./trust/certificate-files.js";
export { createTrust, type TrustOptions } from "./trust/create-trust.js";
export { encryptAccepted, encryptDialled } from "./trust/encrypted-stream.js";
export { reportDistrust, WANTS_TRUST } from "./trust/refusals.js";
export { SECRET_IDENTITY } from "./trust/secret-trust.js";
export type { SharedSecret, Trust } from "./trust/trust.js";
export { tryOffers } from "./trust/trust.js";

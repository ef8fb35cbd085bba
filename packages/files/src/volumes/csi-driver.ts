/**
 * A volume driver for Kubernetes: the Identity, Controller and Node services of CSI 1. The numbers are field numbers of
 * `csi.proto`. A volume is an address with options, so the controller is stateless.
 */
import { hostname } from "node:os";
import { isAbsolute } from "node:path";
import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import type * as Grpc from "@grpc/grpc-js";
import { isSkeinError } from "@skein/kernel";
import { errnoOf, fileError } from "../file-error.js";
import { readVolume, type VolumeMounts, type VolumeParameters } from "./volume-mounts.js";

type Value = number | string | Uint8Array | ResponseMessage;
interface ResponseMessage {
	readonly [field: number]: Value | readonly Value[];
}
type Method = (request: RequestMessage) => ResponseMessage | Promise<ResponseMessage>;

const DRIVER_NAME = "files.skein";
/** The first value of both enums: CONTROLLER_SERVICE, and CREATE_DELETE_VOLUME. */
const CAPABILITY = { 1: { 1: { 1: 1 } } };
/** SINGLE_NODE_READER_ONLY and MULTI_NODE_READER_ONLY. */
const READ_ONLY = [2, 3];

export function createCsiDriver(grpc: typeof Grpc, mounts: VolumeMounts, version: string): Grpc.Server {
	const methods: Readonly<Record<string, Method>> = {
		"Identity/GetPluginInfo": () => ({ 1: DRIVER_NAME, 2: version }),
		"Identity/GetPluginCapabilities": () => CAPABILITY,
		"Identity/Probe": () => ({ 1: { 1: 1 } }),
		"Controller/ControllerGetCapabilities": () => CAPABILITY,
		"Controller/CreateVolume": createVolume,
		"Controller/ValidateVolumeCapabilities": validate,
		// The files belong to their source, and are not deleted.
		"Controller/DeleteVolume": (request) => {
			request.text(1, "volume_id");
			return {};
		},
		"Node/NodeGetCapabilities": () => ({}),
		"Node/NodeGetInfo": () => ({ 1: hostname() }),
		"Node/NodePublishVolume": (request) => publish(request, mounts),
		"Node/NodeUnpublishVolume": async (request) => {
			request.text(1, "volume_id");
			await mounts.close(targetIn(request, 2));
			return {};
		},
	};
	const codes: Readonly<Record<string, Grpc.status>> = {
		EACCES: grpc.status.PERMISSION_DENIED,
		EEXIST: grpc.status.ALREADY_EXISTS,
		EINVAL: grpc.status.INVALID_ARGUMENT,
		ENOENT: grpc.status.NOT_FOUND,
		ENOTDIR: grpc.status.INVALID_ARGUMENT,
		EROFS: grpc.status.FAILED_PRECONDITION,
	};
	const server = new grpc.Server();
	for (const [name, method] of Object.entries(methods)) {
		const handle: Grpc.handleUnaryCall<RequestMessage, ResponseMessage> = async ({ request }, done) => {
			try {
				done(null, await method(request));
			} catch (error) {
				const isInvalid = isSkeinError(error) && error.code === "SKEIN_CONFIG_INVALID";
				const code = codes[isInvalid ? "EINVAL" : (errnoOf(error) ?? "")] ?? grpc.status.INTERNAL;
				done({ code, details: (error as Error).message });
			}
		};
		server.register(
			`/csi.v1.${name}`,
			handle,
			(response) => Buffer.from(write(response)),
			(bytes) => new RequestMessage(bytes),
			"unary",
		);
	}
	return server;
}

function createVolume(request: RequestMessage): ResponseMessage {
	const name = request.text(1, "name");
	if (!isDirectory(request.messages(3, "volume_capabilities"))) throw fileError("EINVAL", NO_BLOCKS);
	if (request.messages(6).length > 0) throw fileError("EINVAL", "a volume cannot be populated from another volume");
	const parameters = ownParameters(request.map(4));
	readVolume(parameters);
	warn(name, findUnsupported(request.messages(3), parameters.write === "true"));
	return { 1: { 2: name, 3: Object.entries(parameters).map(([key, value]) => ({ 1: key, 2: value })) } };
}

function validate(request: RequestMessage): ResponseMessage {
	request.text(1, "volume_id");
	if (!isDirectory(request.messages(3, "volume_capabilities"))) return { 2: NO_BLOCKS };
	const { address, write } = { ...request.map(4), ...request.map(2) };
	// The context is optional, and without it nothing is known about the volume.
	const unsupported = findUnsupported(request.messages(3), address === undefined || write === "true");
	if (unsupported.length > 0) return { 2: unsupported.join("; ") };
	return { 1: { 1: request.bytes(2), 2: request.bytes(3), 3: request.bytes(4) } };
}

async function publish(request: RequestMessage, mounts: VolumeMounts): Promise<ResponseMessage> {
	const name = request.text(1, "volume_id");
	const capabilities = request.messages(5, "volume_capability");
	if (!isDirectory(capabilities)) throw fileError("EINVAL", NO_BLOCKS);
	const context = request.map(8);
	// Otherwise, anyone who may start a pod could read everything that the driver may read.
	if (context["csi.storage.k8s.io/ephemeral"] === "true")
		throw fileError("EINVAL", "only persistent volumes are supported, not ephemeral ones");
	const isReadOnly = request.number(6) === 1 || READ_ONLY.includes(accessModeOf(capabilities[0]!));
	warn(
		name,
		isReadOnly ? findIgnoredFlags(capabilities, false) : findUnsupported(capabilities, context.write === "true"),
	);
	await mounts.open(targetIn(request, 4), { ...ownParameters(context), ...(isReadOnly && { write: "false" }) });
	return {};
}

const accessModeOf = (capability: RequestMessage): number => capability.messages(3)[0]?.number(1) ?? 0;

/** Describes what the capabilities ask for and the volume lacks. */
function findUnsupported(capabilities: readonly RequestMessage[], isWritable: boolean): string[] {
	const wantsToWrite = capabilities.map(accessModeOf).some((mode) => mode !== 0 && !READ_ONLY.includes(mode));
	return [
		...(wantsToWrite && !isWritable ? [NOT_WRITABLE] : []),
		...findIgnoredFlags(capabilities, wantsToWrite && isWritable),
	];
}

function findIgnoredFlags(capabilities: readonly RequestMessage[], isWritable: boolean): string[] {
	const inEffect = ["nosuid", "nodev", "noatime", "allow_other", isWritable ? "rw" : "ro"];
	const flags = capabilities.flatMap((one) => one.messages(2)).flatMap((mount) => mount.bytes(2));
	// The values of flags may be secrets.
	const names = new Set(flags.map((flag) => new TextDecoder().decode(flag).split("=")[0]!));
	const ignored = [...names].filter((name) => !inEffect.includes(name));
	return ignored.length === 0 ? [] : [`these mountOptions have no effect, so remove them: ${ignored.join(", ")}`];
}

/** CSI wants such a request refused, but release 0.3 accepted it. */
function warn(volume: string, problems: readonly string[]): void {
	for (const problem of problems)
		process.emitWarning(`volume ${volume}: ${problem}. A later release will refuse this`, "SkeinWarning");
}

const NOT_WRITABLE =
	'its access mode allows writing, but it is read-only; use ReadOnlyMany, or the parameter write: "true"';
const NO_BLOCKS = "only file system volumes are supported, not block devices";
const isDirectory = (capabilities: readonly RequestMessage[]): boolean =>
	capabilities.every((one) => one.messages(2).length > 0);

/** Kubernetes adds keys of its own, which have a slash. */
const ownParameters = (parameters: VolumeParameters): VolumeParameters =>
	Object.fromEntries(Object.entries(parameters).filter(([key]) => !key.includes("/")));

function targetIn(request: RequestMessage, field: number): string {
	const path = request.text(field, "target_path");
	if (isAbsolute(path)) return path;
	throw fileError("EINVAL", "target_path must be absolute");
}

/** A decoded request. A field is required if its getter is called with its name. */
class RequestMessage {
	readonly #fields: [field: number, value: number | Uint8Array][] = [];

	constructor(bytes: Uint8Array) {
		for (const reader = new BinaryReader(bytes); reader.pos < reader.len;) {
			const [field, type] = reader.tag();
			if (type === WireType.Varint) this.#fields.push([field, Number(reader.uint64())]);
			else if (type === WireType.LengthDelimited) this.#fields.push([field, reader.bytes()]);
			else reader.skip(type, field);
		}
	}

	bytes(field: number, name?: string): Uint8Array[] {
		const found = this.#fields.flatMap(([one, value]) => (one === field && typeof value !== "number" ? [value] : []));
		if (found.length === 0 && name !== undefined) throw fileError("EINVAL", `${name} is missing`);
		return found;
	}

	number(field: number): number {
		return Number(this.#fields.find(([one]) => one === field)?.[1] ?? 0);
	}

	text(field: number, name?: string): string {
		const text = new TextDecoder().decode(this.bytes(field).at(-1));
		if (text === "" && name !== undefined) throw fileError("EINVAL", `${name} is missing`);
		return text;
	}

	messages(field: number, name?: string): RequestMessage[] {
		return this.bytes(field, name).map((bytes) => new RequestMessage(bytes));
	}

	map(field: number): VolumeParameters {
		return Object.fromEntries(this.messages(field).map((entry) => [entry.text(1), entry.text(2)]));
	}
}

function write(response: ResponseMessage): Uint8Array {
	const writer = new BinaryWriter();
	for (const [field, values] of Object.entries(response))
		for (const value of [values].flat() as Value[]) {
			const isNumber = typeof value === "number";
			writer.tag(Number(field), isNumber ? WireType.Varint : WireType.LengthDelimited);
			if (isNumber) writer.uint32(value);
			else if (typeof value === "string") writer.string(value);
			else writer.bytes(value instanceof Uint8Array ? value : write(value));
		}
	return writer.finish();
}

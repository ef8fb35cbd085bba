/** gRPC server reflection: lists the services, and finds the descriptor of a file by name or by symbol. */
import { BinaryReader } from "@bufbuild/protobuf/wire";
import { descriptors } from "../generated/descriptors.js";
import type { ServerReflectionRequest, ServerReflectionResponse } from "../generated/grpc/reflection/v1/reflection.js";

interface ProtoFile {
	readonly name: string;
	readonly bytes: Uint8Array;
	/** The full names of the file's messages and services. */
	readonly symbols: readonly string[];
	readonly imports: readonly string[];
}

/** Field numbers of google.protobuf.FileDescriptorProto. */
const NAME_FIELD = 1;
const PACKAGE_FIELD = 2;
const DEPENDENCY_FIELD = 3;
const MESSAGE_FIELD = 4;
const SERVICE_FIELD = 6;
const NOT_FOUND = 5;

export class ReflectionService {
	readonly #files: readonly ProtoFile[];
	readonly #services: readonly string[];

	/** @param added each one is a google.protobuf.FileDescriptorProto */
	constructor(added: readonly Uint8Array[], services: readonly string[]) {
		const builtIn = fieldsOf(Buffer.from(descriptors, "base64")).map(({ bytes }) => bytes);
		this.#files = [...builtIn, ...added].map(describe);
		this.#services = services;
	}

	respond(request: ServerReflectionRequest): ServerReflectionResponse {
		return {
			validHost: request.host,
			originalRequest: request,
			messageResponse: this.#respondTo(request.messageRequest),
		};
	}

	#respondTo(query: ServerReflectionRequest["messageRequest"]): ServerReflectionResponse["messageResponse"] {
		if (query?.$case === "listServices") {
			const service = this.#services.map((name) => ({ name }));
			return { $case: "listServicesResponse", value: { service } };
		}
		const found = this.#files.find(({ name, symbols }) => {
			if (query?.$case === "fileByFilename") return name === query.value;
			if (query?.$case !== "fileContainingSymbol") return false;
			return symbols.some((symbol) => `${query.value}.`.startsWith(`${symbol}.`));
		});
		if (found === undefined)
			return { $case: "errorResponse", value: { errorCode: NOT_FOUND, errorMessage: "symbol or file not found" } };
		// The response includes transitive imports. The loop also visits the files that it adds.
		const files = new Set([found]);
		for (const { imports } of files) for (const file of this.#files) if (imports.includes(file.name)) files.add(file);
		const fileDescriptorProto = [...files].map(({ bytes }) => Buffer.from(bytes));
		return { $case: "fileDescriptorResponse", value: { fileDescriptorProto } };
	}
}

function describe(bytes: Uint8Array): ProtoFile {
	const fields = fieldsOf(bytes);
	const stringField = (number: number, of = fields): string =>
		Buffer.from(of.find((field) => field.number === number)?.bytes ?? []).toString();
	const packageName = stringField(PACKAGE_FIELD);
	const symbols = fields
		.filter(({ number }) => number === MESSAGE_FIELD || number === SERVICE_FIELD)
		.map((field) => `${packageName}.${stringField(NAME_FIELD, fieldsOf(field.bytes))}`);
	const imports = fields
		.filter(({ number }) => number === DEPENDENCY_FIELD)
		.map((one) => Buffer.from(one.bytes).toString());
	return { name: stringField(NAME_FIELD), bytes, symbols, imports };
}

/** The fields of a message that contain bytes. */
function fieldsOf(message: Uint8Array): { number: number; bytes: Uint8Array }[] {
	const reader = new BinaryReader(message);
	const fields: { number: number; bytes: Uint8Array }[] = [];
	while (reader.pos < reader.len) {
		const [number, kind] = reader.tag();
		if (kind === 2) fields.push({ number, bytes: reader.bytes() });
		else reader.skip(kind);
	}
	return fields;
}

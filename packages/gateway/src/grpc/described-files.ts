/**
 * Answers gRPC's tools about the messages and services of a server: which file describes one, and the contents of that
 * file.
 */
import { BinaryReader } from "@bufbuild/protobuf/wire";
import { descriptors } from "../generated/descriptors.js";
import type { ServerReflectionRequest, ServerReflectionResponse } from "../generated/grpc/reflection/v1/reflection.js";

interface DescribedFile {
	readonly name: string;
	readonly bytes: Uint8Array;
	/** The full names of the file's messages and services. */
	readonly symbols: readonly string[];
}

/** Field numbers of google.protobuf.FileDescriptorProto. */
const NAME = 1;
const PACKAGE = 2;
const MESSAGE = 4;
const SERVICE = 6;
const NOT_FOUND = 5;

export class DescribedFiles {
	readonly #files: readonly DescribedFile[];
	readonly #services: readonly string[];

	/** @param added each one is a google.protobuf.FileDescriptorProto */
	constructor(added: readonly Uint8Array[], services: readonly string[]) {
		const own = fieldsOf(Buffer.from(descriptors, "base64")).map(({ bytes }) => bytes);
		this.#files = [...own, ...added].map(describe);
		this.#services = services;
	}

	answer(request: ServerReflectionRequest): ServerReflectionResponse {
		return {
			validHost: request.host,
			originalRequest: request,
			messageResponse: this.#answerTo(request.messageRequest),
		};
	}

	#answerTo(asked: ServerReflectionRequest["messageRequest"]): ServerReflectionResponse["messageResponse"] {
		if (asked?.$case === "listServices") {
			const service = this.#services.map((name) => ({ name }));
			return { $case: "listServicesResponse", value: { service } };
		}
		const found = this.#files.find(({ name, symbols }) => {
			if (asked?.$case === "fileByFilename") return name === asked.value;
			if (asked?.$case !== "fileContainingSymbol") return false;
			return symbols.some((symbol) => `${asked.value}.`.startsWith(`${symbol}.`));
		});
		if (found === undefined)
			return { $case: "errorResponse", value: { errorCode: NOT_FOUND, errorMessage: "symbol or file not found" } };
		return { $case: "fileDescriptorResponse", value: { fileDescriptorProto: [Buffer.from(found.bytes)] } };
	}
}

function describe(bytes: Uint8Array): DescribedFile {
	const fields = fieldsOf(bytes);
	const textOf = (number: number, of = fields): string =>
		Buffer.from(of.find((field) => field.number === number)?.bytes ?? []).toString();
	const folder = textOf(PACKAGE);
	const symbols = fields
		.filter(({ number }) => number === MESSAGE || number === SERVICE)
		.map((field) => `${folder}.${textOf(NAME, fieldsOf(field.bytes))}`);
	return { name: textOf(NAME), bytes, symbols };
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

/** Writes a service's definition: as a .proto file for code generators, and as a descriptor for server reflection. */

import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { type FunctionService, isStream } from "./function-services.js";
import {
	declaredFields,
	isMarkedOptional,
	type MessageField,
	type MessageType,
	messagesOf,
	VALUE,
} from "./message-type.js";

export function protoText({ name, strictName, methods }: FunctionService): string {
	const [packageName, lenient] = name.split(".");
	const [, strict] = strictName.split(".");
	const calls = methods.flatMap(({ name: method, fn, request, response }) => [
		"",
		...`${fn.documentation}\n${fn.id}: ${fn.type}`
			.trim()
			.split("\n")
			.map((line) => `  // ${line}`.trimEnd()),
		`  rpc ${method}(${request.name}) returns (${isStream(fn) ? "stream " : ""}${response.name});`,
	]);
	const head = `syntax = "proto3";\n\npackage ${packageName};\n\nimport "google/protobuf/struct.proto";\n`;
	const messages = messagesOf(methods).map(messageText).join("");
	const body = `{${calls.join("\n")}\n}\n`;
	const note = `// The same for clients older than 0.3.0: a number that is not there may count as 0. New clients use ${strict}.`;
	return `${head}\nservice ${strict} ${body}\n${note}\nservice ${lenient} ${body}${messages}`;
}

const messageText = (message: MessageType): string =>
	`\nmessage ${message.name} {${declaredFields(message).map(fieldText).join("")}${message.fields.length === 0 ? "" : "\n"}}\n`;

function fieldText(field: MessageField): string {
	const { name, number, member, type, isList } = field;
	const label = isList ? "repeated " : isMarkedOptional(field) ? "optional " : "";
	const jsonName = name === member && !name.includes("_") ? "" : ` [json_name = ${JSON.stringify(member)}]`;
	return `\n  ${label}${typeof type === "string" ? type : type.name} ${name} = ${number}${jsonName};`;
}

/** The numbers of google.protobuf.FieldDescriptorProto.Type. */
const TYPES = {
	...{ double: 1, float: 2, fixed64: 6, fixed32: 7, bool: 8, string: 9, bytes: 12, sfixed32: 15, sfixed64: 16 },
	[VALUE]: 11,
} as const;

/** Encodes a service and its messages as a `google.protobuf.FileDescriptorProto`. */
export function fileDescriptor({ name, strictName, file, methods }: FunctionService): Uint8Array {
	const [packageName = ""] = name.split(".");
	const writer = new BinaryWriter();
	const text = (number: number, value: string): BinaryWriter => writer.tag(number, 2).string(value);
	text(1, file);
	text(2, packageName);
	text(3, "google/protobuf/struct.proto");
	for (const message of messagesOf(methods)) writeMessage(message, packageName, writer.tag(4, 2).fork()).join();
	for (const service of [name, strictName]) {
		writer.tag(6, 2).fork();
		text(1, service.slice(packageName.length + 1));
		for (const { name: method, fn, request, response } of methods) {
			writer.tag(2, 2).fork();
			text(1, method);
			text(2, `.${packageName}.${request.name}`);
			text(3, `.${packageName}.${response.name}`);
			if (isStream(fn)) writer.tag(6, 0).bool(true);
			writer.join();
		}
		writer.join();
	}
	return text(12, "proto3").finish();
}

function writeMessage(message: MessageType, packageName: string, writer: BinaryWriter): BinaryWriter {
	const fields = declaredFields(message);
	writer.tag(1, 2).string(message.name);
	const optional = fields.filter(isMarkedOptional);
	for (const field of fields)
		writeField(field, { packageName, optional: optional.indexOf(field) }, writer.tag(2, 2).fork()).join();
	// In proto3, each optional field is the only member of a synthetic oneof.
	for (const field of optional) writer.tag(8, 2).fork().tag(1, 2).string(`_${field.name}`).join();
	return writer;
}

interface FieldContext {
	readonly packageName: string;
	/** The position among the optional fields. -1 for others. */
	readonly optional: number;
}

function writeField(field: MessageField, { packageName, optional }: FieldContext, writer: BinaryWriter): BinaryWriter {
	const { name, number, member, type, isList } = field;
	writer.tag(1, 2).string(name).tag(3, 0).int32(number);
	writer.tag(4, 0).int32(isList ? 3 : 1);
	writer.tag(5, 0).int32(typeof type === "string" ? TYPES[type] : TYPES[VALUE]);
	if (typeof type !== "string") writer.tag(6, 2).string(`.${packageName}.${type.name}`);
	else if (type === VALUE) writer.tag(6, 2).string(`.${VALUE}`);
	writer.tag(10, 2).string(member);
	if (optional >= 0) writer.tag(9, 0).int32(optional).tag(17, 0).bool(true);
	return writer;
}

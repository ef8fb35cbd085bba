/**
 * Writes the definitions of a service: as text for people who generate clients, and as a descriptor for tools that ask
 * the server.
 */

import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { type FunctionService, isStream } from "./function-services.js";
import { isMarkedOptional, type MessageField, type MessageType, messagesOf, VALUE } from "./message-type.js";

export function protoText({ name, strictName, methods }: FunctionService): string {
	const [folder, earlier] = name.split(".");
	const [, strict] = strictName.split(".");
	const calls = methods.flatMap(({ name: method, fn, request, response }) => [
		"",
		...`${fn.documentation}\n${fn.id}: ${fn.type}`
			.trim()
			.split("\n")
			.map((line) => `  // ${line}`.trimEnd()),
		`  rpc ${method}(${request.name}) returns (${isStream(fn) ? "stream " : ""}${response.name});`,
	]);
	const head = `syntax = "proto3";\n\npackage ${folder};\n\nimport "google/protobuf/struct.proto";\n`;
	const messages = messagesOf(methods).map(messageText).join("");
	const body = `{${calls.join("\n")}\n}\n`;
	const note = `// The same for clients older than 0.3.0: a number that is not there may count as 0. New clients use ${strict}.`;
	return `${head}\nservice ${strict} ${body}\n${note}\nservice ${earlier} ${body}${messages}`;
}

const messageText = ({ name, fields }: MessageType): string =>
	`\nmessage ${name} {${fields.map(fieldText).join("")}${fields.length === 0 ? "" : "\n"}}\n`;

function fieldText(field: MessageField): string {
	const { name, number, member, type, isList } = field;
	const label = isList ? "repeated " : isMarkedOptional(field) ? "optional " : "";
	const ownName = name === member && !name.includes("_") ? "" : ` [json_name = ${JSON.stringify(member)}]`;
	return `\n  ${label}${typeof type === "string" ? type : type.name} ${name} = ${number}${ownName};`;
}

/** The numbers of google.protobuf.FieldDescriptorProto.Type. */
const TYPES = {
	...{ double: 1, float: 2, fixed64: 6, fixed32: 7, bool: 8, string: 9, bytes: 12, sfixed32: 15, sfixed64: 16 },
	[VALUE]: 11,
} as const;

/** Writes a service and its messages as a `google.protobuf.FileDescriptorProto`, which tools request from a server. */
export function fileDescriptor({ name, strictName, file, methods }: FunctionService): Uint8Array {
	const [folder = ""] = name.split(".");
	const writer = new BinaryWriter();
	const text = (number: number, value: string): BinaryWriter => writer.tag(number, 2).string(value);
	text(1, file);
	text(2, folder);
	text(3, "google/protobuf/struct.proto");
	for (const message of messagesOf(methods)) writeMessage(message, folder, writer.tag(4, 2).fork()).join();
	for (const service of [name, strictName]) {
		writer.tag(6, 2).fork();
		text(1, service.slice(folder.length + 1));
		for (const { name: method, fn, request, response } of methods) {
			writer.tag(2, 2).fork();
			text(1, method);
			text(2, `.${folder}.${request.name}`);
			text(3, `.${folder}.${response.name}`);
			if (isStream(fn)) writer.tag(6, 0).bool(true);
			writer.join();
		}
		writer.join();
	}
	return text(12, "proto3").finish();
}

function writeMessage({ name, fields }: MessageType, folder: string, writer: BinaryWriter): BinaryWriter {
	writer.tag(1, 2).string(name);
	const optional = fields.filter(isMarkedOptional);
	for (const field of fields)
		writeField(field, { folder, optional: optional.indexOf(field) }, writer.tag(2, 2).fork()).join();
	// An optional field is the only one of a group that people do not see.
	for (const field of optional) writer.tag(8, 2).fork().tag(1, 2).string(`_${field.name}`).join();
	return writer;
}

interface Place {
	readonly folder: string;
	/** The position among the optional fields. -1 for others. */
	readonly optional: number;
}

function writeField(field: MessageField, { folder, optional }: Place, writer: BinaryWriter): BinaryWriter {
	const { name, number, member, type, isList } = field;
	writer.tag(1, 2).string(name).tag(3, 0).int32(number);
	writer.tag(4, 0).int32(isList ? 3 : 1);
	writer.tag(5, 0).int32(typeof type === "string" ? TYPES[type] : TYPES[VALUE]);
	if (typeof type !== "string") writer.tag(6, 2).string(`.${folder}.${type.name}`);
	else if (type === VALUE) writer.tag(6, 2).string(`.${VALUE}`);
	writer.tag(10, 2).string(member);
	if (optional >= 0) writer.tag(9, 0).int32(optional).tag(17, 0).bool(true);
	return writer;
}

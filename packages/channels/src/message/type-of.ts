/** Rebuilds a message type from its description. */
import { arrow } from "./arrow.js";
import { bytes, value } from "./bytes.js";
import type { MessageDescription, MessageType } from "./message-type.js";
import { traced } from "./message-type.js";
import { struct } from "./struct.js";
import { complex, shaped, tensor } from "./tensors.js";
import { quantised, sparse } from "./vectors.js";

export function typeOf(description: MessageDescription): MessageType<unknown> {
	const of = typed(description) as MessageType<unknown>;
	return description.trace === true ? traced(of) : of;
}

function typed(description: MessageDescription): unknown {
	switch (description.kind) {
		case "tensor":
			return tensor(description.element, description.shape);
		case "complex":
			return complex(description.element, description.shape);
		case "quantised":
			return quantised(description.element, description.shape, description);
		case "sparse":
			return sparse(description.element as "f32", description.length, description.most);
		case "shaped":
			return shaped(description.element as "f32", description.most);
		case "bytes":
			return bytes(description.length);
		case "value":
			return value(description.length);
		case "arrow":
			return arrow(description.length);
		case "struct":
			return struct(Object.fromEntries(description.fields));
	}
}

/** Finds functions that a call of `distributed` marks: in the call form, and as a decorator of a static method. */
import type { CallExpression, Class, ClassElement, Decorator, Expression, MethodDefinition } from "oxc-parser";
import type { ParsedModule } from "../source/parse-module.js";
import type { Span } from "../source/position.js";
import { macroError } from "../source/position.js";
import { unwrapExpression } from "../source/syntax-node.js";
import { callOptions, markedFunction, refuseHiddenId, statedIdentity } from "./distributed-options.js";
import type { FoundFunction, Registration } from "./found-function.js";
import { type DistributedNames, isDistributed } from "./imported-names.js";
import { assignedValues, declaredClass, finalValue, memberName, type TopLevel, topLevel } from "./top-level.js";

interface Candidate {
	readonly name: string;
	readonly start: number;
	readonly value: Expression | null;
	/** Source text of the class if the function is its static property. */
	readonly owner: string | undefined;
}

/**
 * Finds functions in the call form: `const fib = distributed(fn)`, `export default distributed(fn)`, `static f =
 * distributed(fn)`.
 * @throws SKEIN_MACRO_UNSUPPORTED if an id is not a literal
 */
export function findCallForms(module: ParsedModule, names: DistributedNames): FoundFunction[] {
	if (names.direct.size + names.namespaces.size === 0) return [];
	const items = topLevel(module.program);
	const classes = new Set(items.flatMap((item) => declaredClass(item)?.id?.name ?? []));
	const found: FoundFunction[] = [];
	for (const candidate of items.flatMap((item) => candidates(item, classes))) {
		if (candidate.value === null) continue;
		const call = finalValue(candidate.value);
		if (call.type !== "CallExpression" || !isDistributed(call.callee, names)) continue;
		if (markedFunction(call) !== undefined) found.push(callForm(module, candidate, call));
	}
	return found;
}

function candidates(item: TopLevel, classes: ReadonlySet<string>): Candidate[] {
	const { declaration } = item;
	const owner = declaredClass(item);
	if (owner !== undefined) return owner.body.body.flatMap((member) => staticProperty(owner.id?.name, member));
	if (declaration.type === "VariableDeclaration") {
		return declaration.declarations.flatMap(({ id, init, start }) =>
			id.type === "Identifier" ? [{ name: id.name, start, value: init, owner: undefined }] : [],
		);
	}
	if (declaration.type === "ExpressionStatement") return assignedValues(declaration, classes);
	if (!item.isDefault) return [];
	return [{ name: "default", start: item.statement.start, value: declaration as Expression, owner: undefined }];
}

function staticProperty(className: string | undefined, member: ClassElement): Candidate[] {
	if (member.type !== "PropertyDefinition" || !member.static) return [];
	const name = memberName(member);
	if (name === undefined) return [];
	return [{ name: `${className ?? "default"}.${name}`, start: member.start, value: member.value, owner: "this" }];
}

function callForm(module: ParsedModule, candidate: Candidate, call: CallExpression): FoundFunction {
	const options = callOptions(call);
	const identity = statedIdentity(options);
	const marked = markedFunction(call)!;
	const fn = marked.type === "SpreadElement" ? marked : unwrapExpression(marked);
	refuseHiddenId(module, call, identity);
	const registration: Registration =
		identity.module !== undefined
			? { how: "itself", module: identity.module }
			: {
					how: "wrap",
					start: call.start,
					end: call.end,
					owner: candidate.owner,
					isWritten: /^(?:ArrowFunction|Function)Expression$/.test(fn.type),
				};
	return {
		name: candidate.name,
		kind: "call",
		explicitId: identity.literalId,
		start: candidate.start,
		fn: { start: fn.start, end: fn.end },
		options,
		registration,
	};
}

/**
 * Finds functions in the decorator form: `@distributed()` or `@distributed({…})` on a static method of a top-level class.
 * @throws SKEIN_MACRO_UNSUPPORTED for a decorator on any other member
 */
export function findStaticMethods(module: ParsedModule, names: DistributedNames): FoundFunction[] {
	if (names.direct.size + names.namespaces.size === 0) return [];
	const found: FoundFunction[] = [];
	for (const item of topLevel(module.program)) {
		const owner = declaredClass(item);
		if (owner === undefined) continue;
		for (const member of owner.body.body) {
			const decorator = distributedDecorator(member, names);
			if (decorator !== undefined)
				found.push(staticMethod(module, owner, { member, decorator, end: item.statement.end }));
		}
	}
	return found;
}

interface DecoratedMember {
	readonly member: ClassElement;
	readonly decorator: Decorator;
	/** The end of the statement that declares the class. */
	readonly end: number;
}

function staticMethod(module: ParsedModule, owner: Class, { member, decorator, end }: DecoratedMember): FoundFunction {
	const method = plainStaticMethod(module, member, decorator);
	if (owner.id === null) {
		throw unsupported(module, decorator, "the class of a distributed method needs a name; give it one");
	}
	const options = decoratorOptions(decorator);
	const identity = statedIdentity(options);
	refuseHiddenId(module, decorator, identity);
	return {
		name: `${owner.id.name}.${method}`,
		kind: "static",
		explicitId: identity.literalId,
		start: decorator.start,
		fn: { start: member.start, end: member.end },
		options,
		registration: { how: "method", at: end, owner: owner.id.name, method, decorator, options },
	};
}

/** The name of the member, if another thread can find the member by it. */
function plainStaticMethod(module: ParsedModule, member: ClassElement, decorator: Decorator): string {
	if (member.type !== "MethodDefinition" || member.kind !== "method") {
		throw unsupported(
			module,
			decorator,
			"@distributed() can only decorate a static method; for a property write `static f = distributed((…) => { … })`",
		);
	}
	if (!member.static) throw unsupported(module, decorator, instanceMethod(member));
	const name = memberName(member);
	if (name !== undefined) return name;
	throw unsupported(
		module,
		decorator,
		"a private or computed method cannot be found from another thread; give it a public name",
	);
}

function instanceMethod(member: MethodDefinition): string {
	const name = memberName(member) ?? "method";
	return `@distributed() decorates the instance method "${name}", but an instance lives in one thread; make it static (\`@distributed() static ${name}(…)\`) and pass what it needs as arguments`;
}

const unsupported = (module: ParsedModule, { start, end }: Span, what: string): Error =>
	macroError("SKEIN_MACRO_UNSUPPORTED", what, { ...module, offset: start, length: end - start });

function distributedDecorator(member: ClassElement, names: DistributedNames): Decorator | undefined {
	const decorators = "decorators" in member ? (member.decorators ?? []) : [];
	return decorators.find(({ expression }) => {
		const inner = unwrapExpression(expression);
		return isDistributed(inner.type === "CallExpression" ? inner.callee : inner, names);
	});
}

function decoratorOptions({ expression }: Decorator) {
	const inner = unwrapExpression(expression);
	const first = inner.type === "CallExpression" ? inner.arguments[0] : undefined;
	return first === undefined || first.type === "SpreadElement" ? undefined : first;
}

/** A distributed function as the source declares it, and what must be written where to register it. */
import type { Argument, Expression } from "oxc-parser";
import type { Span } from "../source/position.js";
import type { SyntaxNode } from "../source/syntax-node.js";

/** `closure` is a function that is written in the spawning call. `method` is a public method of an actor. */
export type FunctionKind = "call" | "tag" | "static" | "closure" | "actor" | "method";

export interface FoundFunction {
	/** True for a closure of a dataset. Equal ones, such as `(a, b) => a + b`, are common, so they get full ids. */
	readonly isStep?: boolean;
	/** `fib`, `Images.thumbnail` or `default`. For a closure, `main~3f9a2c1b`. */
	readonly name: string;
	readonly kind: FunctionKind;
	/** The id, if the source gives it as a literal. */
	readonly explicitId: string | undefined;
	/** The position of the declaration, for messages. */
	readonly start: number;
	/** The position of the function itself, from which its types are read. Decorators and `export` are not part of it. */
	readonly fn: Span;
	/** The expression of its options. */
	readonly options: Argument | undefined;
	readonly registration: Registration;
	/** The public methods of an actor class that registers itself. They are not registered, but a gateway reads their types. */
	readonly methods?: readonly FoundFunction[];
}

export type Registration =
	| WrapRegistration
	/** A function declaration is hoisted, so it can be registered before the module's first statement. */
	| { readonly how: "hoist"; readonly local: string }
	/** `export default function () {}` needs a name before it can be registered. */
	| { readonly how: "name"; readonly at: number }
	/** A constant whose function must keep the constant's name. */
	| { readonly how: "after"; readonly at: number; readonly local: string }
	| MethodRegistration
	| LiftRegistration
	| ActorRegistration
	| MemberRegistration
	/** The options have id and module, so `distributed` registers the function itself. */
	| { readonly how: "itself"; readonly module: Span; readonly decorated?: DecoratedActor | undefined };

/** A class that registers itself through `@actor({ id, module })`. Node.js has no decorators, so this becomes a call. */
export interface DecoratedActor extends Pick<ActorRegistration, "at" | "local"> {
	readonly decorator: Span;
	readonly callee: Expression;
	readonly options: Expression;
}

/** An expression whose value is the function. */
export interface WrapRegistration {
	readonly how: "wrap";
	readonly start: number;
	readonly end: number;
	/** Source text of the class if the function is its static property. */
	readonly owner: string | undefined;
	/** True if the call contains the function itself and not just its name. */
	readonly isWritten: boolean;
}

export interface MethodRegistration {
	readonly how: "method";
	/** The end of the class. */
	readonly at: number;
	readonly owner: string;
	readonly method: string;
	readonly decorator: { readonly start: number; readonly end: number };
	readonly options: Expression | undefined;
}

/** A class, which is registered together with its methods as one function. */
export interface ActorRegistration {
	readonly how: "actor";
	/** The class is registered after this position, the end of a statement. */
	readonly at: number;
	readonly local: string;
	/** The methods that are not public. */
	readonly hidden: readonly string[];
	/** It is removed from the text, because not every tool can read it. */
	readonly decorator: Span | undefined;
	/** Of the decorator. */
	readonly options: Expression | undefined;
}

/** A public method of an actor. Each call of it first says which actor is meant, and then has the method's arguments. */
export interface MemberRegistration {
	readonly how: "member";
	/** The end of the statement after which the class is registered. */
	readonly at: number;
	/** The name of the class in its module. */
	readonly local: string;
}

/** A variable from a function around a closure. The closure gets it as an argument. */
export interface Capture {
	readonly name: string;
	/** The first use in the closure. */
	readonly span: Span;
}

/** A closure, which becomes a function at the top level of the module. */
export interface LiftRegistration {
	readonly how: "lift";
	/** The name of that function, which is hoisted. */
	readonly local: string;
	readonly node: SyntaxNode;
	readonly captures: readonly Capture[];
	/** The end of the first argument of the spawning call. */
	readonly argumentEnd: number;
	/** True for `spawnMap` and the methods of datasets, whose further arguments are not those of the closure. */
	readonly isMapped: boolean;
	/** Whether the closure may get arguments of its own after the captured ones. */
	readonly takesArguments: boolean;
}

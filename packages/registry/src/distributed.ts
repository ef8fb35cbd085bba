/**
 * `distributed` marks a function or a static method as distributed. It stays an ordinary function.
 *
 * Its id comes from the macro, or from `id` and `module` in the options. Without either, it comes from the position of the
 * call.
 */
import { isDeepStrictEqual } from "node:util";
import { isMainThread } from "node:worker_threads";
import { type DistributedOptions, SkeinError, warnOnce } from "@skein/kernel";
import { captureCallSite } from "./call-site.js";
import { declareFunction, findDeclaration, findFunction, registerFunction } from "./function-registry.js";
import type { AnyFunction } from "./registration.js";
import { describeMember } from "./registration.js";

/** A decorator for static methods. It works as a legacy and as a standard decorator. */
export interface DistributedDecorator {
	<F extends AnyFunction>(method: F, context: ClassMethodDecoratorContext): void;
	(owner: object, name: string | symbol, descriptor: PropertyDescriptor): void;
}

/**
 * Declares a function that `spawnFn` can run on another thread or node, and returns it. A direct call still runs it
 * here. Declare it at the top level of a module.
 *
 * @throws SKEIN_FUNCTION_OPTIONS, SKEIN_FUNCTION_DUPLICATE, SKEIN_CONFIG_INVALID
 * @example
 * ```ts
 * import { distributed, spawnFn } from "skein";
 *
 * export const add = distributed((a: number, b: number) => a + b);
 *
 * console.log(add(1, 2)); // prints 3
 * console.log(await spawnFn(add, 3, 4)); // prints 7
 * ```
 */
// The type is not `AnyFunction`, because TypeScript would then take parameters without a written type from it, as
// `any`.
export function distributed<F extends CallableFunction>(fn: F): F;
/**
 * Declares a distributed function with default options for its calls, such as `timeout` and `retries`.
 * @throws SKEIN_FUNCTION_OPTIONS, SKEIN_FUNCTION_DUPLICATE, SKEIN_CONFIG_INVALID
 * @example const load = distributed({ idempotent: true, retries: 2 }, (path: string) => readFile(path));
 */
export function distributed<F extends CallableFunction>(options: DistributedOptions, fn: F): F;
/** Returns a decorator that declares a static method as distributed: `@distributed({ timeout: "30s" })`. */
export function distributed(options?: DistributedOptions): DistributedDecorator;
export function distributed(first?: AnyFunction | DistributedOptions, second?: AnyFunction): unknown {
	if (typeof first === "function" && typeof second === "object" && isMainThread)
		warnOnce(
			`distributed(${first.name || "fn"}, options) ignores the options; write distributed(options, fn)`,
			"SKEIN_FUNCTION_OPTIONS",
		);
	if (typeof first === "function") return declare({}, first);
	if (typeof second === "function") return declare(first ?? {}, second);
	if (second !== undefined) {
		throw new SkeinError("SKEIN_FUNCTION_OPTIONS", `distributed(options, fn): fn is ${typeof second}, not a function`);
	}
	return decorator(first ?? {});
}

function declare<F extends AnyFunction>(options: DistributedOptions, fn: F): F {
	const before = findDeclaration(fn)?.options ?? findFunction(fn)?.options;
	// Threads load the same modules, and would only repeat the warning.
	if (before !== undefined && isMainThread && contradicts(before, options)) warnOfSecondOptions(fn);
	// Each thread declares dozens of Skein's own functions when it starts, and no message names their lines.
	declareFunction(fn, { options, site: options.id?.startsWith("$skein/") ? undefined : captureCallSite(distributed) });
	if (options.id !== undefined && options.module !== undefined) registerFunction(fn, { id: options.id });
	return fn;
}

/** Declaring the same id again deliberately replaces the options. */
function contradicts(before: DistributedOptions, now: DistributedOptions): boolean {
	if (now.id !== undefined && now.id === before.id) return false;
	const ofCalls = ({ id, module, aliases, ...others }: DistributedOptions): object => others;
	return !isDeepStrictEqual(ofCalls(before), ofCalls(now));
}

function warnOfSecondOptions({ name }: AnyFunction): void {
	process.emitWarning(
		`distributed() was called with ${name === "" ? "the same function" : `the function "${name}"`} twice, with different options. Both calls return the same function, and the later options apply to all its calls. For separate options, wrap it in another function: distributed(options, (…) => ${name || "f"}(…))`,
		{ type: "SkeinWarning", code: "SKEIN_FUNCTION_OPTIONS" },
	);
}

function decorator(options: DistributedOptions): DistributedDecorator {
	return (target: object, contextOrName: unknown, descriptor?: PropertyDescriptor): void => {
		if (descriptor !== undefined) {
			applyTo(target, contextOrName as string | symbol, descriptor.value as AnyFunction, options);
			return;
		}
		const context = contextOrName as ClassMethodDecoratorContext;
		if (context?.kind !== "method" || !context.static) throw notStatic(String(context?.name ?? "?"));
		context.addInitializer(function (this: unknown) {
			applyTo(this as object, context.name, target as AnyFunction, options);
		});
	};
}

function applyTo(owner: object, name: string | symbol, method: AnyFunction, options: DistributedOptions): void {
	if (typeof owner !== "function" || typeof method !== "function") throw notStatic(String(name));
	describeMember(owner, name, options);
	declareFunction(method, { options, site: undefined });
	if (options.id !== undefined && options.module !== undefined) registerFunction(method, { id: options.id, owner });
}

function notStatic(name: string): SkeinError {
	return new SkeinError(
		"SKEIN_FUNCTION_OPTIONS",
		`@distributed() is applied to "${name}", which is not a static method; only static methods can run elsewhere, because an instance lives in one thread`,
	);
}

/** These marks and forms say which values can be sent although they are not plain data. */

/**
 * Marks types whose values belong to a value kind. By this mark the compiler side knows that they can be sent, and as
 * which kind.
 */
export declare const valueKind: unique symbol;

/**
 * Marks a type as belonging to the value kind `Tag`, so that the build knows it is sendable. It adds nothing at run
 * time.
 *
 * @example export interface ActorRef<A> extends ValueOfKind<"skein.actor"> { … }
 */
export interface ValueOfKind<Tag extends string> {
	/** The tag of the value kind. It exists only in the type. */
	readonly [valueKind]?: Tag;
}

/** The kind that contracts have for `Shared<T>`. Such a value arrives as a `T`. */
export const SHARED_KIND = "skein.object";

/** The kind of a sendable class is this, followed by its id. Stored values contain it, so it must never change. */
export const CLASS_KIND = "class:";

/** The program and the compiler use these, so both suggest the same. */
export const platformForms: Readonly<Record<string, string>> = {
	AbortSignal: "the task has its own signal, currentTask().signal, which handle.abort() aborts",
	AbortController: "the task has a signal, currentTask().signal, which handle.abort() aborts",
	Headers: "send [...headers], and rebuild them on the other side: new Headers(entries)",
	FormData: "send its entries, [...form]; files among them are sent, too",
	Request: "send what the task needs of it, such as request.url and await request.arrayBuffer()",
	Response: "send what the task needs of it, such as response.status and await response.arrayBuffer()",
};

/** Methods with which libraries turn their values into plain ones, the best first. */
const PLAIN_FORMS: readonly string[] = ["toDate", "toJSDate", "toObject", "toString", "toJSON"];

/**
 * Shows the line that makes a class sendable, and what could be sent in place of an instance.
 * @param isCustom whether the class needs `write` and `read`, because its fields are not its whole state
 * @param has says whether the class has a method of this name
 */
export function sendableAdvice(name: string, isCustom: boolean, has: (method: string) => boolean): string {
	const options = isCustom ? ", { write: (value) => …, read: (data) => … }" : "";
	const method = PLAIN_FORMS.find(has);
	return `add sendable(${name}${options}) at the top level of a module, or send ${method === undefined ? "a plain object" : `its ${method}()`}`;
}

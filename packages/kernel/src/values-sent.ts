/** These marks and forms say which values can be sent although they are not plain data. */

/**
 * Marks types whose values belong to a value kind. By this mark the compiler side knows that they can be sent, and as
 * which kind.
 */
export declare const valueKind: unique symbol;

/**
 * The type of the values must extend this. It adds nothing to them.
 * @example export interface ActorRef<A> extends ValueOfKind<"skein.actor"> { … }
 */
export interface ValueOfKind<Tag extends string> {
	readonly [valueKind]?: Tag;
}

/** The kind that contracts have for `Shared<T>`. Such a value arrives as a `T`. */
export const SHARED_KIND = "skein.object";

/** The program and the compiler use these, so both suggest the same. */
export const platformForms: Readonly<Record<string, string>> = {
	AbortSignal: "the task has its own signal, currentTask().signal, which handle.abort() aborts",
	AbortController: "the task has a signal, currentTask().signal, which handle.abort() aborts",
	Headers: "send [...headers], and rebuild them on the other side: new Headers(entries)",
	FormData: "send its entries, [...form]; files among them are sent, too",
	Request: "send what the task needs of it, such as request.url and await request.arrayBuffer()",
	Response: "send what the task needs of it, such as response.status and await response.arrayBuffer()",
};

const FORMS: readonly (readonly [method: string, advice: string])[] = [
	["toDate", "send its toDate(), and rebuild it on the other side"],
	["toJSDate", "send its toJSDate(), and rebuild it on the other side"],
	["toObject", "send its toObject()"],
	["toString", "send its toString(), and rebuild it on the other side"],
	["toJSON", "send its toJSON()"],
];

/**
 * Suggests what to send in place of a class instance. Classes of the platform are known by name. Many libraries can
 * turn their values into plain ones, and the names of the methods show it. The result is undefined if a plain object is
 * the best suggestion.
 * @param has says whether the class has a method of this name
 */
export const sendableForm = (has: (method: string) => boolean): string | undefined =>
	FORMS.find(([method]) => has(method))?.[1];

/** Programs may check the errors of a store's driver, so those of a temporary fault only get a hidden field, which the gateway reads. */

export const markAsOutage = <T>(error: T): T => mark(error, "isActorStoreOutage");

export const markAsFull = <T>(error: T): T => mark(error, "isActorStoreFull");

/** The error of a custom store may be frozen. */
function mark<T>(error: T, name: string): T {
	Reflect.defineProperty(error as object, name, { value: true });
	return error;
}

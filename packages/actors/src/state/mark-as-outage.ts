/** Programs may check the errors of a store's driver, so those of an outage only get a hidden field, which the gateway reads. */
export const markAsOutage = <T>(error: T): T => Object.defineProperty(error, "isActorStoreOutage", { value: true });

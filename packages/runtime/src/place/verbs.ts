/**
 * Methods that capabilities add to `place()`, besides `spawnFn` and similar ones.
 *
 * A capability declares the type by extending this module, `declare module "@skein/runtime/verbs" { interface
 * PlaceVerbs { … } }`, and adds the method itself with `addPlaceVerb` when it is imported.
 */
/**
 * The methods that entries and extensions add to `place()`. Augment this interface to type a method from `defineVerb`.
 */
// biome-ignore lint/suspicious/noEmptyInterface: capabilities augment it
export interface PlaceVerbs {}

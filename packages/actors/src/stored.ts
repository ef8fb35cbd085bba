/** What the command line does with the actor store. Nodes do not load it. */
export { exportActors, importActors } from "./state/actor-export.js";
export { openStore } from "./state/open-store.js";
export { DEFAULT_STORE } from "./state/store-directory.js";
export { deleteActor, showActor } from "./state/stored-actors.js";

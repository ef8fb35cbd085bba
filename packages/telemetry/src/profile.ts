/** CPU profiles of the threads of nodes. Only commands and nodes that take a profile load this entry. */
export { applySourceMaps, type CpuProfile, readDataUrl, type ThreadProfile } from "./profile/cpu-profile.js";
export { type HotFunction, hottestFunctions, mergeProfiles } from "./profile/merge-profiles.js";
export { MAX_PROFILE_SECONDS, ProfileService, profileProcess } from "./profile/profile-service.js";

/** The release of Skein that this code belongs to. A test checks that it is the version in the root's package.json. */
export const SKEIN_VERSION: string = "0.4.0";

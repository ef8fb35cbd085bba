/** For code on the machines of a test cluster, where `setTimeout` follows the virtual clock. */
export const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

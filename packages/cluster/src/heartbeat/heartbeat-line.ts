/** The line that a heartbeat thread writes to each client. */

/** The maximum number of bytes in a response. */
export const MAX_HEARTBEAT_BYTES = 256;

type Loop = "busy" | "turns";

/** @param instance the instance of the node, so that another process that got its port is not mistaken for it */
export const formatHeartbeat = (instance: string, loop: Loop): string => `SKB1 ${instance} ${loop}\n`;

/** The node's description of its main loop. The result is undefined if another process wrote the line. */
export const readHeartbeat = (line: string, instance: string): Loop | undefined =>
	(["busy", "turns"] as const).find((loop) => line === formatHeartbeat(instance, loop));

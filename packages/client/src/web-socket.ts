/** Node.js 20 has no global `WebSocket`. The published package resolves `#web-socket` to this module only for Node.js. */
export { WebSocket } from "ws";

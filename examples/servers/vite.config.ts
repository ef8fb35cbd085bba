// Vite's dev server in front of one of the servers here, so that a page reaches the gateway at its own origin.
import { defineConfig } from "vite";

export default defineConfig({
	server: {
		// With `changeOrigin`, or a string in place of this object, the gateway would see a cross-origin request.
		proxy: { "/api": { target: process.env.API_ORIGIN ?? "http://127.0.0.1:3000", ws: true } },
	},
});

/**
 * Gives a bundler the codecs that several modules share, as virtual modules.
 *
 * They are imported by relative paths, because many configurations keep all other imports out of the bundle.
 */
import type { UnpluginOptions } from "unplugin";
import type { GeneratedTypes } from "../emit/emit-registrations.js";
import { CODEC_DIRECTORY, type CodecModule, codecModule, shareCodecs } from "../emit/shared-codecs.js";
import type { ProjectFile } from "../project/describe-project.js";

const SPECIFIER = new RegExp(`^\\./(${CODEC_DIRECTORY}/[0-9a-f]{16})\\.js$`);

/** Other plugins skip a module with such an id. */
const idOf = (name: string): string => `\0${name}.js`;

export class CodecModules {
	/** The sources by id. Those of earlier builds stay, because a bundler in watch mode caches modules that import them. */
	readonly #texts = new Map<string, string>();
	#shared: ReadonlyMap<string, CodecModule> = new Map();

	/** Registers the codecs of a new build. */
	update(described: readonly ProjectFile[], types: ReadonlyMap<string, GeneratedTypes>): void {
		this.#shared = shareCodecs(described, types);
		// A module in a bundler's cache on disk may import a codec that no other module uses any more.
		for (const codec of new Set([...types.values()].map((one) => one.codec))) {
			const { name, text } = codecModule(codec);
			this.#texts.set(idOf(name), text);
		}
	}

	importOf(codec: string): string | undefined {
		const shared = this.#shared.get(codec);
		return shared && `./${shared.name}.js`;
	}

	/** Returns the hooks with which a plugin finds these modules, besides those that it finds with its own hooks. */
	hooks(own: Partial<UnpluginOptions>): Partial<UnpluginOptions> {
		const texts = this.#texts;
		const { resolveId, loadInclude, load } = own as Readonly<Record<string, OwnHook | undefined>>;
		return {
			resolveId(specifier, ...more) {
				const id = idOf(SPECIFIER.exec(specifier)?.[1] ?? "");
				return texts.has(id) ? id : resolveId?.call(this, specifier, ...more);
			},
			loadInclude: (id) => texts.has(id) || loadInclude?.(id),
			load(id) {
				return texts.get(id) ?? load?.call(this, id);
			},
		};
	}
}

type OwnHook = (...given: unknown[]) => never;

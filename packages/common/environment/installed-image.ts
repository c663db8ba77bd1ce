// Reads a container image's metadata from image.json, which `thaw k8s images build` writes. A checkout has none.

import { readFileSync } from 'node:fs';
import type { ProgramName } from '../system/program-list.ts';

export interface InstalledImage {
  readonly name: string;
  /** The image's purpose, for messages. */
  readonly purpose: string;
  readonly programs: readonly ProgramName[];
  /** The engines in the trainer image of the same build. The coordinator's image records them too. */
  readonly trainerEngines: readonly EngineKind[];
}

/** The description of the image that this process runs in; null outside of images. */
export function installedImage(): InstalledImage | null {
  try {
    return JSON.parse(readFileSync(new URL('../../../image.json', import.meta.url), 'utf8')) as InstalledImage;
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw thrown;
  }
}

/** A trainer's compute engine: the TensorFlow library, the WebAssembly fallback, or plain JavaScript for tests. */
export type EngineKind = 'tensorflow' | 'wasm' | 'cpu';

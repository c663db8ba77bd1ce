// Reads Keras files without Python: full models (`.h5`, `.keras`) and weights-only files (`.weights.h5`, and the older
// `.h5` that keras.applications publishes). The format is detected from the content, not the extension.

import { createHash } from 'node:crypto';
import path from 'node:path';
import type { Digest } from '@thaw/common/data/digest.ts';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { parseModelJson } from '../sources/model-file.ts';
import { type ThawMetadata, thawMetadata } from '../sources/thaw-metadata.ts';
import { type GroupNames, keras3Layers } from './keras-3-weights.ts';
import { openKerasArchive } from './keras-archive.ts';
import { type Bytes, type OpenFile, openBytes } from './keras-bytes.ts';
import type { Group } from './keras-hdf5.ts';
import { legacyLayers } from './keras-legacy-weights.ts';
import { autoName, type StoredLayer } from './stored-layer.ts';

export interface KerasWeights {
  /** The model config; null in a weights-only file. */
  readonly topology: unknown;
  /** Layers that have weights. Older files list them in `layer_names`; Keras 3 files have no order of their own. */
  readonly layers: readonly StoredLayer[];
  /** Thaw's metadata, if Thaw wrote the file. */
  readonly metadata: ThawMetadata;
  /** Digest of topology, names, shapes and values, which does not depend on the file's format. */
  readonly digest: Digest;
  /** Name of the file in error messages. */
  readonly what: string;
}

export interface KerasModel extends KerasWeights {
  readonly topology: object;
}

const archiveStart = 'PK';

/** A layer or nested model in a Keras model config. */
interface Listed {
  readonly class_name: string;
  readonly name?: unknown;
  readonly config: { readonly name?: unknown; readonly layers?: unknown };
}

/** Whether a source has a Keras file extension. */
export function isKerasFile(source: string): boolean {
  return /^file:.*\.(h5|hdf5|keras)$/i.test(source);
}

/** Reads a file that must contain a full model. Throws SourceNotFound or ModelInvalid. */
export async function readKerasModel(location: string, baseDirectory: string): Promise<KerasModel> {
  const read = await readKerasWeights(path.resolve(baseDirectory, location), location);
  const { topology } = read;
  if (typeof topology === 'object' && topology !== null) return { ...read, topology };
  throw new ThawError(
    'ModelInvalid',
    `spec.model.source: ${read.what} contains weights but no architecture; expected a full model saved with model.save()`,
  );
}

/** Reads any Keras file; `asWritten` is the path as the user wrote it. Throws SourceNotFound or ModelInvalid. */
export async function readKerasWeights(file: string, asWritten = file): Promise<KerasWeights> {
  const bytes = openBytes(file, asWritten);
  try {
    const what = path.basename(file);
    const { withHdf5 } = await import('./keras-hdf5.ts'); // imported lazily because it loads WebAssembly
    const { topology, layers, metadata } = startsWith(bytes, archiveStart)
      ? await readArchive(bytes, what)
      : await withHdf5(bytes, what, (root) => readHdf5(root, what));
    return { topology, layers, metadata, digest: digestOf(topology, layers), what };
  } finally {
    bytes.close();
  }
}

type Content = Pick<KerasWeights, 'topology' | 'layers' | 'metadata'>;

async function readArchive(bytes: OpenFile, what: string): Promise<Content> {
  const { config, metadata, weights } = await openKerasArchive(bytes, what);
  const { keras_version: version, thaw } = (metadata ?? {}) as Readonly<Record<string, unknown>>;
  requireKnownFunctions(config, version, what);
  const names = groupNames(config);
  const { withHdf5 } = await import('./keras-hdf5.ts');
  const layers = await withHdf5(weights, what, (root) => keras3Layers(root, names));
  if (layers) return { topology: config, layers, metadata: thawMetadata(thaw, `${what}: metadata.json: thaw`) };
  throw new ThawError('ModelInvalid', `${what}: model.weights.h5: found no group "layers"; expected Keras 3 weights`);
}

function readHdf5(root: Group, what: string): Content {
  const config = root.attribute('model_config');
  const topology = typeof config === 'string' ? parseModelJson(config, `${what}: model_config`) : null;
  requireKnownFunctions(topology, root.attribute('keras_version'), what);
  const thaw = root.attribute('thaw');
  const layers = legacyLayers(root, what) ?? keras3Layers(root, groupNames(topology));
  if (layers) {
    const stored = typeof thaw === 'string' ? parseModelJson(thaw, `${what}: thaw`) : null;
    return { topology, layers, metadata: thawMetadata(stored, `${what}: thaw`) };
  }
  throw new ThawError(
    'ModelInvalid',
    `${what}: found neither layer_names nor a group "layers"; expected a Keras model or its weights`,
  );
}

/**
 * Rejects Keras 3's hard_sigmoid, the only activation whose definition changed. Thaw implements the Keras 2 version.
 */
function requireKnownFunctions(topology: unknown, version: unknown, what: string): void {
  if (!String(version).startsWith('3.') || !/"activation":"hard_sigmoid"/.test(JSON.stringify(topology))) return;
  throw new ThawError(
    'ModelInvalid',
    `${what}: found the activation hard_sigmoid of Keras ${version}, which differs from the Keras 2 version; ` +
      'expected a model without it',
  );
}

function startsWith(bytes: Bytes, start: string): boolean {
  const first = new Uint8Array(start.length);
  return bytes.read(first, 0) === start.length && Buffer.from(first).toString('latin1') === start;
}

function digestOf(topology: unknown, layers: readonly StoredLayer[]): Digest {
  const hash = createHash('sha256').update(JSON.stringify(topology));
  for (const { name, location, arrays } of layers) {
    for (const { name: array, tensor } of arrays) {
      const { data, shape } = tensor;
      hash.update(JSON.stringify([name ?? location, array, shape]));
      hash.update(viewBytes(data));
    }
  }
  return `sha256:${hash.digest('hex')}`;
}

/**
 * Maps the numbered groups of a Keras 3 file to the layers in the model config. Keras visits the layers in config order
 * and numbers each class within its model. Names of layers by the path of their group. Malformed layers are left out;
 * reading the topology reports them.
 */
export function groupNames(topology: unknown): GroupNames {
  const names = new Map<string, string>();
  if (isListed(topology)) nameGroups(topology, 'layers', names);
  return names;
}

function nameGroups({ config }: Listed, groupPath: string, names: Map<string, string>): void {
  const counters = new Map<string, number>();
  for (const layer of Array.isArray(config.layers) ? (config.layers as unknown[]) : []) {
    if (!isListed(layer)) continue;
    const group = `${groupPath}/${autoName(counters, layer.class_name)}`;
    names.set(group, String(layer.name ?? layer.config.name));
    nameGroups(layer, `${group}/layers`, names);
  }
}

function isListed(value: unknown): value is Listed {
  const { class_name: kind, config } = (value ?? {}) as Partial<Listed>;
  return typeof kind === 'string' && typeof config === 'object' && config !== null;
}

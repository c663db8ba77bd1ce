// Adapters that PEFT or an earlier run has written, to go on from: adapter_config.json says how they add up, and
// safetensors what they have learned. Whole layers that learned beside them go on too. A tensor that has no place in
// the network is refused by its name.

import path from 'node:path';
import { type Digest, digestOf } from '@thaw/common/data/digest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { canBeAdapted } from '@thaw/common/model/adapters/adapted-layers.ts';
import type { Graph, Layer, Tensor, Weights } from '@thaw/common/model/graph.ts';
import { requireFinite } from '@thaw/common/model/weights/finite-weights.ts';
import { readFloatTensors } from '@thaw/common/tensors/safetensors.ts';
import { readModelFile, readModelJson } from '../sources/model-file.ts';
import type { ModelSource } from '../sources/model-source.ts';
import { transformerFacts } from '../transformers/families.ts';
import { usualName } from '../transformers/tensor-names.ts';
import {
  fromOriginLayout,
  lastName,
  loadedName,
  type Origin,
  originByModules,
  originShape,
  transformersOrigin,
  wholeModule,
} from './origin-modules.ts';
import { mergeFirst, type PeftConfig, readPeftConfig } from './peft-config.ts';
import { fromPeftModules, type PeftModule, type ReadAdapters } from './peft-modules.ts';

export const peftFileNames = ['adapter_config.json', 'adapter_model.safetensors'] as const;

export interface FoundAdapters extends ReadAdapters {
  readonly digest: Digest;
}

export interface PeftOptions {
  /** The network with the job's head. That head goes on from the adapters' where it has the same shape. */
  readonly graph: Graph;
  readonly source: Pick<ModelSource, 'transformersConfig' | 'torchModules'>;
  readonly baseDirectory: string;
}

/** `source`: file:FOLDER. Throws SourceNotFound, NotSupported or ModelInvalid. */
export async function readPeftAdapters(source: string, { graph, ...options }: PeftOptions): Promise<FoundAdapters> {
  const folder = path.resolve(options.baseDirectory, source.slice('file:'.length));
  const [configFile, weightsFile] = peftFileNames.map((name) => path.join(folder, name)) as [string, string];
  const config = readPeftConfig(await readModelJson(configFile), configFile);
  const bytes = await readModelFile(weightsFile, weightsFile);
  const { usual, ...origin } = originOf(options.source);
  const tensors = new Map<string, Stored>();
  for (const [name, tensor] of readFloatTensors(bytes, weightsFile)) {
    requireFinite(tensor.data, `${weightsFile}: ${name}`);
    const own = name.replace(/^base_model\.model\./, '');
    tensors.set(usual(own), { tensor, name: own });
  }
  const file = { tensors, what: weightsFile, origin };
  const able = graph.layers.filter(canBeAdapted);
  const modules = takeModules(file, able, config);
  const read = fromPeftModules(modules, able.map((layer) => layer.path), origin.moduleOf); // biome-ignore format: one call
  const whole = takeWholeLayers(file, graph);
  requireNothingLeft(file);
  const kept = [...whole.keys()].filter((name) => !isOfHead(name));
  const digest = digestOf(JSON.stringify([config.stated, digestOf(bytes), ...kept]));
  return { adapters: read.adapters, weights: new Map([...read.weights, ...whole]), digest };
}

interface Stored {
  readonly tensor: Tensor;
  /** The name in the file, without the prefix of PEFT. */
  readonly name: string;
}

interface PeftFile {
  /** The tensors by their usual names. What has found its place is taken out. */
  readonly tensors: Map<string, Stored>;
  /** Names the file in errors. */
  readonly what: string;
  readonly origin: Origin;
}

/** `usual`: the usual name of a tensor in a file of a network without its head. */
function originOf({
  transformersConfig,
  torchModules,
}: PeftOptions['source']): Origin & { readonly usual: (name: string) => string } {
  const facts = transformersConfig && transformerFacts(transformersConfig, 'the source');
  if (facts) return { ...transformersOrigin(facts), usual: (name) => loadedName(facts, usualName(facts, name)) };
  if (torchModules) return { ...originByModules(torchModules), usual: (name) => name };
  const found = 'found adapters of PEFT for a network that is neither of transformers nor of timm';
  throw new ThawError('NotSupported', `${found}; expected rank and layers in place of source`);
}

/** Takes the pairs of matrices out of the file. `able`: the layers that may have one. */
function takeModules(file: PeftFile, able: readonly Layer[], config: PeftConfig): ReadonlyMap<string, PeftModule> {
  const { tensors, what, origin } = file;
  const layers = new Map(able.map((layer) => [origin.moduleOf(layer.path)?.name, layer]));
  const modules = new Map<string, PeftModule>();
  for (const [key, stored] of [...tensors]) {
    const name = /^(.*)\.lora_A\.weight$/.exec(key)?.[1];
    if (name === undefined) continue;
    const layer = layers.get(name);
    if (!layer)
      throw invalid(what, `found an adapter at ${name}, where spec.model.source has no place for one; ${mergeFirst}`);
    const module = stored.name.replace(/\.lora_A\.weight$/, '');
    const rank = config.rankOf(module);
    const [outputs = 0, inputs = 0, ...window] = originShape(layer.weights[0]?.shape ?? [], { hasInputsFirst: false });
    const parts = origin.moduleOf(layer.path)?.part?.count ?? 1;
    const down = taken(file, key, [rank, inputs, ...window]);
    const up = taken(file, `${name}.lora_B.weight`, [parts * outputs, rank, ...window.map(() => 1)]);
    modules.set(name, { name, rank, scale: config.scaleOf(module), down, up });
  }
  if (modules.size === 0) throw invalid(what, 'found no lora_A; expected adapters of spec.model.source');
  return modules;
}

function taken({ tensors, what }: PeftFile, key: string, shape: readonly number[]): Tensor {
  const stored = tensors.get(key);
  if (stored?.tensor.shape.join() !== shape.join()) {
    const found = stored ? `the shape [${stored.tensor.shape}]` : 'nothing';
    const expected = `expected [${shape}], by spec.model.source and adapter_config.json`;
    throw invalid(`${what}: ${stored?.name ?? key}`, `found ${found}; ${expected}`);
  }
  tensors.delete(key);
  return stored.tensor;
}

/** Takes out layers that learned themselves, beside the adapters. A head of another shape stays where it is. */
function takeWholeLayers(file: PeftFile, { layers }: Graph): Weights {
  const { tensors, origin } = file;
  const found = new Map<string, Tensor>();
  for (const layer of layers) {
    const module = wholeModule(layer, origin);
    for (const { name, shape } of module === null ? [] : layer.weights) {
      const key = `${module}.${lastName(name)}`;
      const stored = tensors.get(key);
      const expected = originShape(shape, origin);
      if (!stored || (isOfHead(name) && stored.tensor.shape.join() !== expected.join())) continue;
      found.set(name, fromOriginLayout(taken(file, key, expected), origin));
    }
  }
  return found;
}

const isOfHead = (weight: string): boolean => weight.startsWith('head/');

/** Names that classifiers have in transformers; the job has a head of its own in their place. */
const classifiers = /^(pre_classifier|classifier|score|qa_outputs)\./;

function requireNothingLeft({ tensors, what, origin }: PeftFile): void {
  const heads = ['head/dense', 'head/output'].flatMap((place) => origin.moduleOf(place)?.name ?? []);
  const isOfClassifier = (key: string): boolean =>
    classifiers.test(key) || heads.some((head) => key.startsWith(`${head}.`));
  const left = [...tensors].find(([key]) => !isOfClassifier(key))?.[1];
  if (!left) return;
  const found = `found ${left.name}, which has no place beside adapters of spec.model.source`;
  throw invalid(what, `${found}; ${mergeFirst}`);
}

function invalid(what: string, finding: string): ThawError {
  return new ThawError('ModelInvalid', `${what}: ${finding}`);
}

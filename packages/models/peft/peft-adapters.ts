// Loads LoRA adapters written by PEFT or an earlier run, to continue training them. adapter_config.json has the ranks
// and scaling, and the safetensors file has the weights, including fully trained layers (`modules_to_save`). A tensor
// that matches no layer is rejected by name.

import path from 'node:path';
import { type Digest, digestOf } from '@thaw/common/data/digest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { readFloatTensors } from '@thaw/common/tensors/safetensors.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import { canBeAdapted } from '@thaw/graph/adapters/adapted-layers.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { requireFinite } from '@thaw/graph/weights/finite-weights.ts';
import { readModelFile, readModelJson } from '../sources/model-file.ts';
import type { ModelSource } from '../sources/model-source.ts';
import { fromOriginLayout } from '../transformers/layouts.ts';
import { transformerFacts } from '../transformers/read-config.ts';
import { canonicalName } from '../transformers/tensor-names.ts';
import {
  loadedName,
  type Origin,
  originByModules,
  originShape,
  parameterName,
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
  /** The model with the job's head. The head starts from the saved head if the shapes match. */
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
    const unprefixed = name.replace(/^base_model\.model\./, '');
    tensors.set(usual(unprefixed), { tensor, name: unprefixed });
  }
  const file = { tensors, what: weightsFile, origin };
  const adaptable = graph.layers.filter(canBeAdapted);
  const modules = takeModules(file, adaptable, config);
  const read = fromPeftModules(modules, adaptable.map((layer) => layer.path), origin.moduleOf); // biome-ignore format: one call
  const savedWeights = takeSavedModules(file, graph);
  requireNothingLeft(file);
  const replaced = [...savedWeights.keys()].filter((name) => !isHeadWeight(name));
  const digest = digestOf(JSON.stringify([config.stated, digestOf(bytes), ...replaced]));
  return { adapters: read.adapters, weights: new Map([...read.weights, ...savedWeights]), digest };
}

interface Stored {
  readonly tensor: Tensor;
  /** Name in the file, without the PEFT prefix. */
  readonly name: string;
}

interface PeftFile {
  /** Tensors by canonical name. Entries are removed as they are matched. */
  readonly tensors: Map<string, Stored>;
  /** Names the file in errors. */
  readonly what: string;
  readonly origin: Origin;
}

/** `usual` maps a tensor name to its canonical form, for files saved from a model without a head. */
function originOf({
  transformersConfig,
  torchModules,
}: PeftOptions['source']): Origin & { readonly usual: (name: string) => string } {
  const facts = transformersConfig && transformerFacts(transformersConfig, 'the source');
  if (facts) return { ...transformersOrigin(facts), usual: (name) => loadedName(facts, canonicalName(facts, name)) };
  if (torchModules) return { ...originByModules(torchModules), usual: (name) => name };
  const found = 'PEFT adapters need a transformers or timm model';
  throw new ThawError('NotSupported', `${found}; set rank and layers instead of source`);
}

/** Removes the lora_A and lora_B pairs from `file` and returns them. `adaptable` lists the layers that support adapters. */
function takeModules(file: PeftFile, adaptable: readonly Layer[], config: PeftConfig): ReadonlyMap<string, PeftModule> {
  const { tensors, what, origin } = file;
  const layers = new Map(adaptable.map((layer) => [origin.moduleOf(layer.path)?.name, layer]));
  const modules = new Map<string, PeftModule>();
  for (const [key, stored] of [...tensors]) {
    const name = /^(.*)\.lora_A\.weight$/.exec(key)?.[1];
    if (name === undefined) continue;
    const layer = layers.get(name);
    if (!layer)
      throw invalid(what, `the adapter at ${name} matches no adaptable layer of spec.model.source; ${mergeFirst}`);
    const module = stored.name.replace(/\.lora_A\.weight$/, '');
    const rank = config.rankOf(module);
    const [outputs = 0, inputs = 0, ...axes] = originShape(layer.weights[0]?.shape ?? [], { hasInputsFirst: false });
    const { part, isPerFrame } = origin.moduleOf(layer.path) ?? {};
    const [parts, window] = [part?.count ?? 1, isPerFrame ? axes.slice(1) : axes];
    const down = takeTensor(file, key, [rank, inputs, ...window]);
    const up = takeTensor(file, `${name}.lora_B.weight`, [parts * outputs, rank, ...window.map(() => 1)]);
    modules.set(name, { name, rank, scale: config.scaleOf(module), down, up });
  }
  if (modules.size === 0) throw invalid(what, 'found no lora_A tensors; expected LoRA adapters for spec.model.source');
  return modules;
}

function takeTensor({ tensors, what }: PeftFile, key: string, shape: readonly number[]): Tensor {
  const stored = tensors.get(key);
  if (stored?.tensor.shape.join() !== shape.join()) {
    const found = stored ? `the shape [${stored.tensor.shape}]` : 'nothing';
    const expected = `expected [${shape}] according to spec.model.source and adapter_config.json`;
    throw invalid(`${what}: ${stored?.name ?? key}`, `found ${found}; ${expected}`);
  }
  tensors.delete(key);
  return stored.tensor;
}

/** Removes the fully trained layers from `file` and returns their weights. A head with another shape is skipped. */
function takeSavedModules(file: PeftFile, { layers }: Graph): Weights {
  const { tensors, origin } = file;
  const found = new Map<string, Tensor>();
  for (const layer of layers) {
    const module = wholeModule(layer, origin);
    for (const { name, shape } of module === null ? [] : layer.weights) {
      const key = `${module}.${parameterName(name)}`;
      const stored = tensors.get(key);
      const expected = originShape(shape, origin);
      if (!stored || (isHeadWeight(name) && stored.tensor.shape.join() !== expected.join())) continue;
      found.set(name, fromOriginLayout(takeTensor(file, key, expected), origin));
    }
  }
  return found;
}

const isHeadWeight = (weight: string): boolean => weight.startsWith('head/');

/** Classifier module names in transformers. The job's head replaces these modules. */
const classifiers = /^(pre_classifier|classifier|score|qa_outputs)\./;

function requireNothingLeft({ tensors, what, origin }: PeftFile): void {
  const heads = ['head/dense', 'head/output'].flatMap((layerPath) => origin.moduleOf(layerPath)?.name ?? []);
  const isClassifierKey = (key: string): boolean =>
    classifiers.test(key) || heads.some((head) => key.startsWith(`${head}.`));
  const left = [...tensors].find(([key]) => !isClassifierKey(key))?.[1];
  if (!left) return;
  const found = `${left.name} cannot be loaded into spec.model.source with the adapters`;
  throw invalid(what, `${found}; ${mergeFirst}`);
}

function invalid(what: string, finding: string): ThawError {
  return new ThawError('ModelInvalid', `${what}: ${finding}`);
}

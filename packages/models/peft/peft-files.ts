// Exports a trained model's LoRA adapters in PEFT format, so that PEFT can apply them to the base model in PyTorch.

import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import { writeSafetensorsFile } from '@thaw/common/tensors/safetensors-file.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { foldStandardization } from '@thaw/graph/standardization.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { exportedConfig } from '../transformers/exported-config.ts';
import { toOriginLayout } from '../transformers/layouts.ts';
import { configWithoutPooling, hasMeanPooling } from '../transformers/pooling-block.ts';
import { videoClassifierOf, writeAdapterHead } from '../transformers/video/video-files.ts';
import type { VideoClassifier } from '../transformers/video/video-module.ts';
import {
  type Origin,
  originByModules,
  parameterName,
  transformersOrigin,
  videoOrigin,
  wholeModule,
} from './origin-modules.ts';
import { type OriginModule, toPeftModules } from './peft-modules.ts';

const doing = 'writing the adapters';
const prefix = 'base_model.model.';

interface ModelWithAdapters {
  readonly job: ResolvedJob;
  readonly graph: Graph;
  readonly weights: Weights;
  /** Names of base model weights that were replaced when earlier adapters were loaded. */
  readonly replaced?: ReadonlySet<string>;
  readonly transformersConfig?: object;
  readonly torchModules?: ReadonlyMap<string, OriginModule>;
  readonly manifest: { readonly classes: readonly string[] };
  readonly pretrained?: { readonly commit: string };
}

/**
 * `model` includes the adapters, `plain` is its graph without them, and `trained` has all its weights. Returns false
 * and writes nothing if the model or one of its trained layers has no PyTorch equivalent.
 */
export async function writeForPeft(
  out: string,
  model: ModelWithAdapters,
  plain: Graph,
  trained: Weights,
): Promise<boolean> {
  const adapters = model.graph.adapters ?? [];
  if (adapters.length === 0) return false;
  const video = videoOf(model, plain);
  const origin = video ? videoOrigin(video.encoder) : originOf(model, plain);
  const modules = origin && toPeftModules(adapters, trained, origin.moduleOf);
  const [first] = modules ?? [];
  if (!origin || !modules || !first) return false;
  const names = new Set(modules.map(({ name }) => name));
  const saved = savedModules(video?.encoder ?? plain, model, { origin, trained });
  if (!saved || [...saved.keys()].some((name) => names.has(name))) return false;
  const tensors = new Map<string, Tensor>();
  for (const { name, down, up } of modules) {
    tensors.set(`${prefix}${name}.lora_A.weight`, down).set(`${prefix}${name}.lora_B.weight`, up);
  }
  for (const [name, parameters] of saved)
    for (const [parameter, tensor] of parameters) tensors.set(`${prefix}${name}.${parameter}`, tensor);
  const isUniform = modules.every(({ rank, scale }) => rank === first.rank && scale === first.scale);
  // PEFT keys match by suffix and the first match wins, so longer names come first.
  const overrides = isUniform ? [] : modules.toSorted((a, b) => b.name.length - a.name.length);
  const config = {
    ...sourceOf(model),
    peft_type: 'LORA',
    task_type: taskTypes[model.job.task] ?? null,
    inference_mode: true,
    r: first.rank,
    lora_alpha: first.scale * first.rank,
    lora_dropout: 0,
    bias: 'none',
    fan_in_fan_out: origin.hasInputsFirst,
    target_modules: [...names],
    rank_pattern: Object.fromEntries(overrides.map(({ name, rank }) => [name, rank])),
    alpha_pattern: Object.fromEntries(overrides.map(({ name, rank, scale }) => [name, scale * rank])),
    modules_to_save: saved.size > 0 ? [...new Set(Array.from(saved.keys(), savedAs))] : null,
  };
  const { adapterConfig, adapterWeights } = resultFiles(out);
  await mkdir(path.dirname(adapterConfig), { recursive: true });
  await writeSafetensorsFile(adapterWeights, tensors, { format: 'pt' });
  if (video) await writeAdapterHead(out, video, foldStandardization(model.graph, trained));
  await writeJsonAtomic(adapterConfig, config, doing);
  return true;
}

/**
 * Returns the `modules_to_save` entry for a module. PEFT saves RoBERTa's two-layer classifier as a whole, and would
 * find no weights for an inner layer that is listed separately.
 */
const savedAs = (module: string): string => module.replace(/^classifier\..*/, 'classifier');

/** PEFT task types. Multi-label and regression text tasks get no PEFT files: exportedConfig() has no class for them. */
const taskTypes: Partial<Record<ResolvedJob['task'], string>> = {
  languageModeling: 'CAUSAL_LM',
  chat: 'CAUSAL_LM',
  textClassification: 'SEQ_CLS',
  tokenClassification: 'TOKEN_CLS',
  questionAnswering: 'QUESTION_ANS',
};

function sourceOf({ job, pretrained }: ModelWithAdapters): object {
  // The adapters are shared, so they name a local model without its path.
  const { source } = job.model;
  const name = source.startsWith('file:')
    ? path.basename(source.slice('file:'.length))
    : source.replace(/^hf:|@[^@]*$/g, '');
  return { base_model_name_or_path: name, revision: pretrained?.commit ?? null };
}

/** A job that continues from a trained video model has no pretrained model to which PEFT could apply its adapters. */
function videoOf({ job, transformersConfig }: ModelWithAdapters, graph: Graph): VideoClassifier | null {
  const video = transformersConfig && videoClassifierOf({ graph, preprocessing: job.model.preprocessing });
  return typeof video === 'object' ? video : null;
}

function originOf({ transformersConfig, torchModules, manifest }: ModelWithAdapters, plain: Graph): Origin | null {
  if (torchModules) return originByModules(torchModules);
  // In PyTorch, mean pooling is an extra block, which an adapter can neither add nor remove.
  if (hasMeanPooling(plain) || configWithoutPooling(transformersConfig ?? {}).bias) return null;
  const exported = transformersConfig && exportedConfig(plain, transformersConfig, manifest.classes);
  return exported ? transformersOrigin(exported.facts) : null;
}

interface Trained {
  readonly origin: Origin;
  readonly trained: Weights;
}

type Module = ReadonlyMap<string, Tensor>;

/**
 * Returns the modules that differ from the base model: the new head and the fully trained layers. Returns null if one
 * of them has no PyTorch module.
 */
function savedModules(
  plain: Pick<Graph, 'layers'>,
  model: ModelWithAdapters,
  { origin, trained }: Trained,
): ReadonlyMap<string, Module> | null {
  const saved = new Map<string, Module>();
  for (const layer of plain.layers) {
    if (!isChanged(layer, model, trained)) continue;
    const module = wholeModule(layer, origin);
    if (module === null) return null;
    const tensorOf = (name: string): Tensor => toOriginLayout(trained.get(name) as Tensor, origin);
    saved.set(module, new Map(layer.weights.map(({ name }) => [parameterName(name), tensorOf(name)])));
  }
  return saved;
}

function isChanged(
  { path: layerPath, weights }: Layer,
  { weights: first, replaced }: ModelWithAdapters,
  trained: Weights,
): boolean {
  if (layerPath.startsWith('head/')) return weights.length > 0;
  return weights.some(({ name }) => {
    const [before, after] = [first.get(name)?.data, trained.get(name)?.data];
    return replaced?.has(name) || (before !== after && !after?.every((value, i) => value === before?.[i]));
  });
}

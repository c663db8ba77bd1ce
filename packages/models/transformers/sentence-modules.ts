// Reads the modules of a sentence-transformers model: text preprocessing, pooling and normalization. Unsupported
// modules are rejected, because the embeddings would differ from the library's.

import { access } from 'node:fs/promises';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { isHubSource } from '@thaw/fetching/hub/hub-name.ts';
import { openSnapshot, type SnapshotOptions } from '@thaw/fetching/hub/open-snapshot.ts';
import type { EmbeddingSpec, Pooling } from '@thaw/graph/embedding-output.ts';
import { z } from 'zod';
import { readModelJson } from '../sources/model-file.ts';

export interface SentenceModules extends Omit<EmbeddingSpec, 'layer'> {
  /** Maximum sequence length; absent if the model's own limit applies. */
  readonly tokensMax?: number | undefined;
}

export interface SentenceOptions extends SnapshotOptions {
  /** Relative `file:` paths start here. */
  readonly baseDirectory: string;
}

const modulesSchema = z.array(z.object({ type: z.string(), path: z.string().regex(/^(\w[\w-]*)?$/) }));
const sentenceBertSchema = z.object({
  max_seq_length: z.int().min(8).nullish(),
  do_lower_case: z.boolean().nullish(),
  processing_kwargs: z.record(z.string(), z.record(z.string(), z.unknown()).nullable()).nullish(),
  modality_config: z.record(z.string(), z.unknown()).nullish(),
});
const tokenizerSchema = z.object({ model_max_length: z.number().min(8).nullish() });
const libraryConfigSchema = z.object({
  truncate_dim: z.int().nullish(),
  default_prompt_name: z.string().nullish(),
  prompts: z.record(z.string(), z.string().nullable()).nullish(),
});
const poolingSchema = z.looseObject({ pooling_mode: z.union([z.string(), z.array(z.string())]).optional() });

/** Pooling modes, by their names in older and newer versions of the library. */
const poolings: ReadonlyMap<string, Pooling> = new Map([
  ['mean', 'mean'],
  ['mean_tokens', 'mean'],
  ['max', 'max'],
  ['max_tokens', 'max'],
  ['cls', 'first'],
  ['cls_token', 'first'],
  ['lasttoken', 'last'],
]);

/**
 * Reads a source's modules. Texts are trimmed, and a model without modules.json gets mean pooling. Both differ from
 * version 6 of the library (docs/results.md), and stored embeddings depend on both. Throws NotSupported, ModelInvalid or
 * a download error.
 */
export async function sentenceModules(source: string, options: SentenceOptions): Promise<SentenceModules> {
  const fileOf = filesOf(source, options);
  const read = async <T>(name: string, schema: z.ZodType<T>): Promise<T | null> => {
    const file = await fileOf(name);
    const parsed = file === null ? null : schema.safeParse(await readModelJson(file));
    if (parsed?.success !== false) return parsed?.data ?? null;
    const [{ path: field = [], message = '' } = {}] = parsed.error.issues;
    throw new ThawError('ModelInvalid', `${source}: ${name}: ${field.join('.')}: ${message}`);
  };
  const refuse = (name: string, found: string, expected: string): never => {
    throw new ThawError('NotSupported', `${source}: ${name}: found ${found}; expected ${expected}`);
  };
  const modules = await read('modules.json', modulesSchema);
  if (!modules) return { pooling: 'mean', isNormalised: false, texts: 'trimmed' };
  const steps = modules.map(({ type }) => type.split('.').at(-1)).join(', ');
  if (!/^Transformer, Pooling(, Normalize)?$/.test(steps)) {
    refuse('modules.json', `the modules ${steps}`, 'Transformer, Pooling and optionally Normalize');
  }
  const poolingConfig = path.posix.join(modules[1]?.path ?? '', 'config.json');
  const config =
    (await read(poolingConfig, poolingSchema)) ??
    refuse(poolingConfig, 'no such file', 'the config of the Pooling module');
  const chosen = Object.keys(config).filter((key) => key.startsWith('pooling_mode_') && config[key] === true);
  const modes = [config.pooling_mode ?? chosen.map((key) => key.slice('pooling_mode_'.length))].flat().join(' and ');
  const pooling = poolings.get(modes) ?? refuse(poolingConfig, `the pooling "${modes}"`, 'mean, max, cls or lasttoken');
  const libraryFile = 'config_sentence_transformers.json';
  const { default_prompt_name: prompt, prompts, truncate_dim } = (await read(libraryFile, libraryConfigSchema)) ?? {};
  if (prompt && prompts?.[prompt]) refuse(libraryFile, `the default prompt "${prompt}"`, 'a model without one');
  if (truncate_dim) refuse(libraryFile, `truncate_dim: ${truncate_dim}`, 'a model without it');
  const sentenceBertFile = 'sentence_bert_config.json';
  const sentenceBertConfig = await read(sentenceBertFile, sentenceBertSchema);
  const { processing_kwargs: processing, modality_config: modalities } = sentenceBertConfig ?? {};
  if (Object.keys({ ...processing?.common, ...processing?.text }).length > 0)
    refuse(sentenceBertFile, 'processing_kwargs, which change the tokenization', 'a model without them');
  if (modalities && 'message' in modalities)
    refuse(sentenceBertFile, 'modality_config.message, which applies a chat template', 'a model without it');
  const tokensMax =
    sentenceBertConfig?.max_seq_length ?? (await read('tokenizer_config.json', tokenizerSchema))?.model_max_length;
  return {
    pooling,
    isNormalised: modules.length > 2,
    texts: sentenceBertConfig?.do_lower_case ? 'lowered' : 'trimmed',
    tokensMax: tokensMax ?? undefined,
  };
}

/** Returns a function that resolves a path within the source, or gives null for a missing file. */
function filesOf(source: string, options: SentenceOptions): (name: string) => Promise<string | null> {
  if (!isHubSource(source)) {
    const folder = path.resolve(options.baseDirectory, source.replace(/^file:/, ''));
    return (name) => access(path.join(folder, name)).then(() => path.join(folder, name), () => null); // biome-ignore format: one question
  }
  const snapshots = new Map<string, ReturnType<typeof openSnapshot>>();
  return async (name) => {
    const folder = path.posix.dirname(name);
    const snapshot = snapshots.get(folder) ?? openSnapshot(source, { ...options, below: name });
    snapshots.set(folder, snapshot);
    return (await (await snapshot).fetch(name))?.file ?? null;
  };
}

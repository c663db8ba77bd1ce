// Reads a transformers model's weights from one safetensors file, or from shards with an index file.

import { digestOf } from '@thaw/common/data/digest.ts';
import type { DigestCache } from '@thaw/common/data/digest-cache.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { floatPieces } from '@thaw/common/tensors/large-tensor.ts';
import { openSafetensors } from '@thaw/common/tensors/safetensors-file.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { memoizeByWeights, weightDigestCache } from '@thaw/common/tensors/weight-digests.ts';
import { requireFinite } from '@thaw/graph/weights/finite-weights.ts';
import { z } from 'zod';
import { readModelJson } from '../sources/model-file.ts';
import { type FetchFile, missing, type TransformerOptions } from './model-files.ts';

export const shardIndexName = 'model.safetensors.index.json';
const shardsMax = 1000;
const indexSchema = z.object({ weight_map: z.record(z.string(), z.string().regex(/^[\w.-]+\.safetensors$/)) });

/** Whether a tensor is a constant buffer: an attention mask or position IDs. */
const isBuffer = (name: string): boolean => /(^|\.)(attn\.(masked_)?bias|position_ids)$/.test(name);

export interface ReadTensors<File> {
  readonly tensors: ReadonlyMap<string, Tensor>;
  readonly files: readonly File[];
}

/** Opens all weights that are not ignored. Large tensors are read lazily. Throws NotSupported or ModelInvalid. */
export async function readTensors<File extends { readonly file: string }>(
  fetch: FetchFile<File>,
  options: TransformerOptions,
  isIgnored = isBuffer,
): Promise<ReadTensors<File>> {
  const { what } = options;
  const readOptions = { isIgnored, findings: weightDigestCache(options) };
  const singleFile = await fetch('model.safetensors');
  if (singleFile) return { tensors: tensorsOf(singleFile, what, readOptions), files: [singleFile] };
  const index = await fetch(shardIndexName);
  if (!index) throw missing(what, 'model.safetensors');
  const names = await shardNames(index.file, what);
  const tensors = new Map<string, Tensor>();
  const files = [index];
  for (const name of names) {
    const shardFile = await fetch(name);
    if (!shardFile) throw missing(what, name);
    for (const [tensor, value] of tensorsOf(shardFile, `${what}: ${name}`, readOptions)) tensors.set(tensor, value);
    files.push(shardFile);
  }
  return { tensors, files };
}

/** Returns the names of the weight files that an index lists. Throws ModelInvalid. */
export async function shardNames(index: string, what: string): Promise<string[]> {
  const { success, data } = indexSchema.safeParse(await readModelJson(index));
  const names = [...new Set(Object.values(data?.weight_map ?? {}))].sort();
  if (!success || names.length === 0 || names.length > shardsMax) {
    throw new ThawError(
      'ModelInvalid',
      `${what}: ${shardIndexName}: expected a weight_map with the names of 1 to ${shardsMax} files`,
    );
  }
  return names;
}

/** Opens one safetensors file and rejects non-finite values. `findings` caches the result of that check. */
function tensorsOf(
  { file }: { readonly file: string },
  what: string,
  { isIgnored, findings }: { readonly isIgnored: typeof isBuffer; readonly findings: DigestCache | null },
): ReadonlyMap<string, Tensor> {
  const tensors = openSafetensors(file, what, isIgnored);
  memoizeByWeights({ findings, weights: tensors, query: 'are finite' }, () => {
    for (const [name, tensor] of tensors) {
      let first = 0;
      for (const piece of floatPieces(tensor)) {
        requireFinite(piece, `${what}: ${name}`, first);
        first += piece.length;
      }
    }
    return digestOf('yes');
  });
  return tensors;
}

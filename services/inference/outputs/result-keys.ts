// Keys the result of a sample by everything that determines it, so that a saved result is never used for another model
// or a changed file.

import { hash } from 'node:crypto';
import path from 'node:path';
import { digestOfFile } from '@thaw/common/data/digest-of-file.ts';
import { statSample } from '@thaw/common/data/frames/frame-folder.ts';
import { version } from '@thaw/common/system/version.ts';
import { isMountedPath } from '@thaw/datasets/storage/mounts.ts';
import type { InferenceContext } from '../inference-context.ts';
import type { NamedFile } from '../inputs/named-file.ts';

/** Returns the samples' keys in order. `settings` identifies the model and the options that affect results. */
export async function resultKeys(
  context: InferenceContext,
  samples: readonly NamedFile[],
  settings: object,
): Promise<string[]> {
  // A model from a bucket has its tokenizer in the temporary folder, which differs in each attempt.
  const common = hash('sha256', JSON.stringify([version, settings]).replaceAll(context.scratch, ''));
  const keys: string[] = [];
  let last = { file: '', stamp: '' };
  for (const { name, file, piece, timeRange } of samples) {
    if (file !== last.file) last = { file, stamp: await stampOf(context, file) };
    const facts = JSON.stringify([common, name, last.stamp, piece, timeRange]);
    keys.push(hash('sha256', facts, 'base64url'));
  }
  return keys;
}

async function stampOf({ scratch, buckets }: InferenceContext, file: string): Promise<string> {
  if (isMountedPath(file)) return `${file} ${buckets.objectOf({ file })?.stamp}`;
  // Each attempt writes stdin and the texts of a table again.
  if (file.startsWith(scratch + path.sep)) return (await digestOfFile(file)).found;
  const found = await statSample(file).catch(() => null);
  return `${file} ${found?.size} ${found?.mtimeMs}`;
}

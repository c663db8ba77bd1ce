// Keys the result of a sample by everything that determines it, so that a saved result is never used for another model
// or a changed file.

import { hash } from 'node:crypto';
import path from 'node:path';
import { digestOfFile } from '@thaw/common/data/digest-of-file.ts';
import { statSample } from '@thaw/common/data/frames/frame-folder.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { isMountedPath } from '@thaw/datasets/storage/mounts.ts';
import { numericsVersion } from '@thaw/job/settings-digests.ts';
import { isResultUnchanged, journalBuild } from '@thaw/results/migration/journal-keys.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { InferenceContext } from '../inference-context.ts';
import { fromStdin, type NamedFile } from '../inputs/named-file.ts';

export interface ResultSource {
  readonly task: TaskName;
  /** Identifies the model and the options that affect results. */
  readonly settings: object;
}

/** Increment it when a saved result gets other fields, or when the same model outputs give another result. */
const resultsVersion = 1;

/** Returns the samples' keys in order. */
export function resultKeys(
  context: InferenceContext,
  samples: readonly NamedFile[],
  { task, settings }: ResultSource,
): Promise<string[]> {
  return keysOf(context, samples, versionOf(task), settings);
}

/** Returns the keys in a journal that is keyed by a build, for the samples whose results in it are still right. */
export async function buildKeys(
  context: InferenceContext,
  samples: readonly NamedFile[],
  { task, settings }: ResultSource,
): Promise<Map<NamedFile, string>> {
  const version = versionOf(task);
  const unchanged = samples.filter(({ name, file, piece }) =>
    isResultUnchanged(version, { file, isWholeFile: !piece && name !== fromStdin }),
  );
  const keys = await keysOf(context, unchanged, journalBuild, settings);
  return new Map(unchanged.map((sample, index) => [sample, keys[index] as string]));
}

function versionOf(task: TaskName): string {
  return `results ${resultsVersion}, numerics ${numericsVersion}, ${modalityOf(task).rules}`;
}

async function keysOf(
  context: InferenceContext,
  samples: readonly NamedFile[],
  version: string,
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

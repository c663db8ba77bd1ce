// Finds a job's compact copies in its shared store, from the packs' indexes. Jobs on other videos use the same level.

import { columnsOf, identityOf, timeRangeOf } from '@thaw/common/data/manifest.ts';
import { decodeIndex, indexRange, type PackLevel, plainSampleKey } from '@thaw/common/features/pack.ts';
import type { PackStore } from '@thaw/common/features/pack-store.ts';
import { copyLevel } from '@thaw/job/copy-level.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';

export interface JobCopies {
  readonly level: PackLevel;
  /** The keys of the training and validation samples. */
  readonly samples: ReadonlySet<string>;
}

export interface StoredCopies {
  /** The names of the packs that have any of the copies. */
  readonly packs: readonly string[];
  readonly missing: number;
}

const indexesPerRead = 256;

/** Null if the job's samples have no compact copies. */
export async function jobCopies({ job, manifest }: Pick<PreparedJob, 'job' | 'manifest'>): Promise<JobCopies | null> {
  const { augment, copyRecipe } = job.data;
  const { copies } = await modalityOf(job.task).open({ settings: job.model.preprocessing, augment, copyRecipe });
  if (!copies) return null;
  const samples = new Set<string>();
  for (const set of ['train', 'validation'] as const) {
    const columns = columnsOf(manifest, set);
    for (let row = 0; row < columns.ids.length; row++) {
      const content = identityOf(columns, row);
      if (content !== undefined) samples.add(plainSampleKey(content, timeRangeOf(columns, row)));
    }
  }
  return { level: copyLevel(copies), samples };
}

/** Throws the errors of the store. */
export async function storedCopies(
  store: Pick<PackStore, 'list' | 'read'>,
  { level, samples }: JobCopies,
): Promise<StoredCopies> {
  const [packs, missing] = [[] as string[], new Set(samples)];
  const unread = (await store.list(level)).map((name) => indexRange(level, name));
  while (unread.length > 0) {
    const ranges = unread.splice(0, indexesPerRead);
    const found = await store.read(level, ranges);
    for (const [i, { name }] of ranges.entries()) {
      const bytes = found[i];
      const own = (bytes && decodeIndex(level, name, bytes)?.samples.filter((key) => samples.has(key))) ?? [];
      if (own.length > 0) packs.push(name);
      for (const key of own) missing.delete(key);
    }
  }
  return { packs, missing: missing.size };
}

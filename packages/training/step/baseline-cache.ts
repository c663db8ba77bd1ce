// Caches the baseline evaluation of the model before training, for later jobs with the same model and data. Testing a
// language model and generating its completions takes as long as many steps. Failures here only cost time.

import { mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { digestOf } from '@thaw/common/data/digest.ts';
import { type DigestCache, digestCacheFolder } from '@thaw/common/data/digest-cache.ts';
import { writeFileAtomic } from '@thaw/common/system/write-file.ts';
import type { Completion } from '@thaw/proto/gen/thaw/v1/Completion.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';

export interface Tested {
  readonly evaluated: Evaluated__Output;
  readonly completions: Completion[];
}

/** Returns the cached result for `facts`, the evaluation's parameters, or else runs `test` and caches its result. */
export type BaselineCache = (facts: object, test: () => Promise<Tested>) => Promise<Tested>;

interface BaselineCacheOptions {
  readonly cacheDirectory: string;
  /** This machine's probe cache; null disables caching. */
  readonly findings: Pick<DigestCache, 'keyOf' | 'find' | 'keep'> | null;
  /** All job-level inputs that affect the evaluation's exact results. */
  readonly ofJob: object;
}

export function baselineCache({ cacheDirectory, findings, ofJob }: BaselineCacheOptions): BaselineCache {
  const folder = path.join(cacheDirectory, digestCacheFolder);
  return async (facts, test) => {
    if (!findings) return test();
    const key = findings.keyOf({ ofJob, test: facts });
    const file = path.join(folder, `test-${key}`);
    const cached = await readFile(file).catch(() => null);
    if (cached && digestOf(cached) === findings.find(key)) return deserialize(cached) as Tested;
    const tested = await test();
    // A sample that cannot be read has to be reported in each run.
    if (tested.evaluated.parts.some(({ badSamples }) => badSamples > 0)) return tested;
    const bytes = serialize(tested);
    await mkdir(folder, { recursive: true })
      .then(() => writeFileAtomic(file, bytes, 'caching the baseline evaluation'))
      .then(() => findings.keep(key, digestOf(bytes)))
      .catch(() => undefined);
    return tested;
  };
}

// Uncertainty sampling: orders samples for labeling, least confident first. With a limit, near-duplicates are skipped,
// because they add little information.

import { digestOf } from '@thaw/common/data/digest.ts';
import { statSample } from '@thaw/common/data/frames/frame-folder.ts';
import { viewedBytesMax } from '@thaw/common/data/sample-file.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { hashedWords } from '@thaw/tasks/modalities/texts/fingerprint.ts';
import { readText } from '@thaw/tasks/modalities/texts/read-text.ts';
import type { Suggestion } from '@thaw/tasks/objectives/suggestion.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { localAccess, type NamedFile, type SampleAccess, sampleBytes } from '../inputs/named-file.ts';
import type { SampleLocation } from '../process/messages.ts';

export interface Chosen<T> {
  readonly chosen: readonly T[];
  /** Number of samples skipped as near-duplicates of a chosen one. */
  readonly copies: number;
}

interface SelectionOptions {
  /** Maximum number of samples; all by default. */
  readonly limit: number | undefined;
  readonly task: TaskName;
  readonly access?: SampleAccess;
}

export async function chooseSamples<T extends NamedFile & Suggestion>(
  samples: readonly T[],
  { limit, task, access = localAccess }: SelectionOptions,
): Promise<Chosen<T>> {
  const ordered = samples.toSorted((a, b) => b.doubt - a.doubt);
  if (limit === undefined) return { chosen: ordered, copies: 0 };
  const modality = modalityOf(task);
  const { of: fingerprintOf, likeness } = await modality.openFingerprints();
  const chosen: T[] = [];
  const fingerprints: unknown[] = [];
  const digests = new Set<string>();
  let copies = 0;
  for (const sample of ordered) {
    if (chosen.length === limit) break;
    // The time ranges of a video all have its fingerprint.
    const bytes = sample.timeRange ? null : await access.withLocal(sample, readForFingerprint);
    const digest = bytes && digestOf(bytes);
    const fingerprintInput = bytes && modality.canBeInline ? hashedWords(readText(bytes)) : bytes;
    const fingerprint = fingerprintInput && (await fingerprintOf(fingerprintInput).catch(() => null));
    if (
      (digest && digests.has(digest)) ||
      (fingerprint && fingerprints.some((other) => likeness(fingerprint, other) !== null))
    ) {
      copies += 1;
      continue;
    }
    chosen.push(sample);
    if (digest) digests.add(digest);
    if (fingerprint) fingerprints.push(fingerprint);
  }
  return { chosen, copies };
}

/** Reads a sample, or returns null if the file is too large to fingerprint. */
async function readForFingerprint({ file, piece }: SampleLocation): Promise<Buffer | null> {
  if (!piece && (await statSample(file)).size > viewedBytesMax) return null;
  return sampleBytes({ file, piece });
}

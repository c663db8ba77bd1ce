// Takes the samples on which something may be chosen, such as a network, and deals them to folds. The test set of the job
// is never among them, so that its figures still hold for what was chosen.

import { hashOrder } from '@thaw/common/data/hash-order.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { DataSpec } from '../list-samples.ts';
import type { SampleList } from '../sample-list.ts';
import { divideSamples, unnamedGroups } from './divide-samples.ts';
import { foldOfEach } from './folds.ts';
import { regrouped } from './likely-groups.ts';
import type { ToDivide } from './units.ts';

export interface ChoosingFolds {
  /** The fold of each sample that was taken, from 1, by the sample's id. */
  readonly foldOf: ReadonlyMap<string, number>;
  /** How many samples lie outside of the test set. */
  readonly available: number;
  /** How many groups the taken samples make; null where each is by itself. */
  readonly groups: number | null;
}

export interface FoldWishes {
  readonly folds: number;
  readonly samplesMax: number;
}

/** Fewest samples of a class from which one can be learned and another be tested. */
const ofClassMin = 2;

/** Takes samples and deals them, with groups whole. Throws DataInvalid where they are too few for the folds. */
export function choosingFolds(
  listed: SampleList,
  spec: Pick<DataSpec, 'split' | 'of' | 'labels'>,
  { folds, samplesMax }: FoldWishes,
): ChoosingFolds {
  const { sets } = divideSamples(listed, spec);
  const likely = unnamedGroups(listed, spec);
  const hasClasses = (spec.labels ?? 'classes') === 'classes';
  const open = Array.from(likely ? regrouped(listed, likely) : listed)
    .filter((_, place) => sets[place] !== 'test')
    .map((sample): ToDivide => (hasClasses ? sample : { ...sample, label: '' }));
  const taken = open.length > samplesMax ? evenSample(open, samplesMax) : open;
  const dealt = foldOfEach(taken, folds);
  if (typeof dealt === 'string') {
    const remedy = 'a smaller --folds, or a finer data.split.group';
    throw new ThawError('DataInvalid', `--folds: outside of the test set, ${dealt}: ${remedy}`);
  }
  const groups = new Set(taken.map(({ id, group }) => (group === undefined ? `sample ${id}` : `group ${group}`))).size;
  return {
    foldOf: new Map(taken.map(({ id }, place) => [id, dealt[place] as number])),
    available: open.length,
    groups: groups < taken.length ? groups : null,
  };
}

/**
 * Takes so many samples by their hashes, of each class its share and at least two. A larger sample holds every smaller
 * one, so that the features of these are found again.
 */
function evenSample(samples: readonly ToDivide[], count: number): ToDivide[] {
  const totals = new Map<string, number>();
  for (const { label } of samples) totals.set(label, (totals.get(label) ?? 0) + 1);
  const least = ofClassMin * totals.size;
  if (count < least) {
    const expected = `expected at least ${least}, so that each class can be learned and tested`;
    throw new ThawError('DataInvalid', `--samples: found ${count} for ${totals.size} classes; ${expected}`);
  }
  const seen = new Map<string, number>();
  const order = hashOrder(samples.length, (place) => `taken ${samples[place]?.id}`);
  const ranked = Array.from(order, (place) => {
    const sample = samples[place] as ToDivide;
    const before = seen.get(sample.label) ?? 0;
    seen.set(sample.label, before + 1);
    return { sample, rank: before < ofClassMin ? 0 : before / (totals.get(sample.label) as number) };
  });
  return ranked
    .sort((a, b) => a.rank - b.rank)
    .slice(0, count)
    .map(({ sample }) => sample);
}

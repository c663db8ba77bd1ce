// A trainer's share of the first pass, which fills the shared feature cache. Samples, with all their augmented views,
// are assigned by file regardless of who trains on them later, so each video is downloaded and processed by one
// trainer. All trainers compute the same assignment, so every sample is covered. Rows already in the shared cache are
// skipped.

import { blockSizeOf } from '@thaw/common/data/block-size.ts';
import { columnsOf, fileNameOf } from '@thaw/common/data/manifest.ts';
import { assumedBytes, type SamplePlace } from '@thaw/common/data/sample-file.ts';
import type { SampleRef } from '../../cache/level.ts';
import { usualLimits } from '../../data/fetched-samples.ts';
import { probeSamples } from '../probe/probe.ts';
import type { JobContext } from '../stage/job-context.ts';
import { rowsNewIn, trainRefs } from '../stage/train-refs.ts';
import { dealByFile } from './deal-by-file.ts';
import { type Filling, viewsToCome } from './epoch.ts';
import { epochBatches } from './epoch-batches.ts';

/** Maximum file bytes per group. A group's files stay in memory while its views are computed. */
const turnBytes = usualLimits.windowBytes / 2;

/** The samples that the first pass assigns to this member, in the order in which it computes them. */
export function dealtRefs(work: Filling): SampleRef[] {
  const { context, generation, self } = work;
  const places = samplesRead(work);
  const togetherOf = fileNames(context);
  const members = generation.members.map(({ incarnation }) => incarnation);
  const views = viewsToCome(work);
  const passes = Uint32Array.from(places, ({ set }) => (set === 'train' ? views.length : 1));
  const owners = dealByFile(passes, (sample) => togetherOf(places[sample] as SamplePlace), members);
  const own = places.filter((_, sample) => owners[sample] === self);
  const refsOf = trainRefs(context);
  const newIn = rowsNewIn(context);
  return turnsOf(sideBySide(own, togetherOf), context).flatMap((turn) => {
    const rows = Uint32Array.from(turn.flatMap(({ set, index }) => (set === 'train' ? [index] : [])));
    const evaluated = turn.filter(({ set }) => set !== 'train').map((place): SampleRef => ({ ...place, view: 0 }));
    return [...views.flatMap((view) => refsOf(newIn(rows, view), view)), ...evaluated];
  });
}

/** The samples that a stage reads in its first epoch, then those of the validation set. */
function samplesRead(work: Filling): SamplePlace[] {
  const { context, directive } = work;
  const { train, validation } = context.manifest.sets;
  const batches = epochBatches(work, [...context.shards.keys()]);
  const isLeft = new Uint8Array(train.ids.length);
  for (let step = directive.firstStep; step <= directive.lastStep; step++) {
    for (const { index } of batches.cached(step)) isLeft[index] = 1;
  }
  const places: SamplePlace[] = [];
  const take = (index: number): void => {
    if (isLeft[index] === 1) places.push({ set: 'train', index });
    isLeft[index] = 0;
  };
  // The probe's samples come first, because every trainer has read them and uses them to verify shared features.
  for (const { index } of probeSamples(context)) take(index);
  for (const shard of context.shards) for (const index of shard) take(index);
  for (let index = 0; index < validation.ids.length; index++) places.push({ set: 'validation', index });
  return places;
}

type NameOf = (place: SamplePlace) => string;

function fileNames({ manifest }: JobContext): NameOf {
  return ({ set, index }) => fileNameOf(columnsOf(manifest, set), index);
}

/** Groups samples with the same file name, in order of first appearance. */
function sideBySide(places: readonly SamplePlace[], nameOf: NameOf): SamplePlace[] {
  const named = new Map<string, SamplePlace[]>();
  for (const place of places) {
    const name = nameOf(place);
    const others = named.get(name);
    if (others) others.push(place);
    else named.set(name, [place]);
  }
  return [...named.values()].flat();
}

/** Splits samples into groups that are processed view by view: one block each, or fewer samples if files are large. */
function turnsOf(places: readonly SamplePlace[], { graph, manifest }: JobContext): SamplePlace[][] {
  const blockSize = blockSizeOf(graph);
  const turns: SamplePlace[][] = [];
  let [turn, bytes]: [SamplePlace[], number] = [[], 0];
  for (const place of places) {
    const own = columnsOf(manifest, place.set).byteLengths[place.index] ?? assumedBytes;
    if (turn.length === 0 || turn.length === blockSize || bytes + own > turnBytes) {
      [turn, bytes] = [[], 0];
      turns.push(turn);
    }
    turn.push(place);
    bytes += own;
  }
  return turns;
}

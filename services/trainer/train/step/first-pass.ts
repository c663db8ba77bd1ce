// A trainer's share of the first pass, which fills the shared feature cache. Samples, with all their augmented views,
// are assigned by file regardless of who trains on them later, so each video is downloaded and processed by one
// trainer. All trainers compute the same assignment, so every sample is covered. Rows already in the shared cache are
// skipped.

import { columnsOf, fileNameOf } from '@thaw/common/data/manifest.ts';
import { assumedBytes, type SamplePosition } from '@thaw/common/data/sample-file.ts';
import { blockSizeOf } from '@thaw/common/model/block-size.ts';
import type { SampleRef } from '../../cache/level.ts';
import { probeSamples } from '../probe/probe.ts';
import type { JobContext } from '../stage/job-context.ts';
import { rowsNewIn, trainRefs } from '../stage/train-refs.ts';
import { assignByFile } from './assign-by-file.ts';
import { epochBatches } from './epoch-batches.ts';
import { type FillWork, remainingViews } from './epoch-data.ts';

/** Maximum file bytes per group. A group's files stay on disk while its views are computed. */
const groupBytesMax = 32 * 2 ** 20;

/** The samples that the first pass assigns to this member, in the order in which it computes them. */
export function assignedRefs(work: FillWork): SampleRef[] {
  const { context, generation, rank } = work;
  const locations = samplesRead(work);
  const fileOf = fileNames(context);
  const members = generation.members.map(({ incarnation }) => incarnation);
  const views = remainingViews(work);
  const passes = Uint32Array.from(locations, ({ set }) => (set === 'train' ? views.length : 1));
  const owners = assignByFile(passes, (sample) => fileOf(locations[sample] as SamplePosition), members);
  const own = locations.filter((_, sample) => owners[sample] === rank);
  const refsOf = trainRefs(context);
  const newIn = rowsNewIn(context);
  return groupsOf(groupByFile(own, fileOf), context).flatMap((group) => {
    const rows = Uint32Array.from(group.flatMap(({ set, index }) => (set === 'train' ? [index] : [])));
    const evaluated = group
      .filter(({ set }) => set !== 'train')
      .map((location): SampleRef => ({ ...location, view: 0 }));
    return [...views.flatMap((view) => refsOf(newIn(rows, view), view)), ...evaluated];
  });
}

/** The samples that a stage reads in its first epoch, then those of the validation set. */
function samplesRead(work: FillWork): SamplePosition[] {
  const { context, directive } = work;
  const { train, validation } = context.manifest.sets;
  const batches = epochBatches(work, [...context.shards.keys()]);
  const isPending = new Uint8Array(train.ids.length);
  for (let step = directive.firstStep; step <= directive.lastStep; step++) {
    for (const { index } of batches.cached(step)) isPending[index] = 1;
  }
  const locations: SamplePosition[] = [];
  const take = (index: number): void => {
    if (isPending[index] === 1) locations.push({ set: 'train', index });
    isPending[index] = 0;
  };
  // The probe's samples come first, because every trainer has read them and uses them to verify shared features.
  for (const { index } of probeSamples(context)) take(index);
  for (const shard of context.shards) for (const index of shard) take(index);
  for (let index = 0; index < validation.ids.length; index++) locations.push({ set: 'validation', index });
  return locations;
}

type NameOf = (location: SamplePosition) => string;

function fileNames({ manifest }: JobContext): NameOf {
  return ({ set, index }) => fileNameOf(columnsOf(manifest, set), index);
}

/** Groups samples with the same file name, in order of first appearance. */
function groupByFile(locations: readonly SamplePosition[], nameOf: NameOf): SamplePosition[] {
  const named = new Map<string, SamplePosition[]>();
  for (const location of locations) {
    const name = nameOf(location);
    const others = named.get(name);
    if (others) others.push(location);
    else named.set(name, [location]);
  }
  return [...named.values()].flat();
}

/** Splits samples into groups that are processed view by view: one block each, or fewer samples if files are large. */
function groupsOf(locations: readonly SamplePosition[], { graph, manifest }: JobContext): SamplePosition[][] {
  const blockSize = blockSizeOf(graph);
  const groups: SamplePosition[][] = [];
  let [group, bytes]: [SamplePosition[], number] = [[], 0];
  for (const location of locations) {
    const own = columnsOf(manifest, location.set).byteLengths[location.index] ?? assumedBytes;
    if (group.length === 0 || group.length === blockSize || bytes + own > groupBytesMax) {
      [group, bytes] = [[], 0];
      groups.push(group);
    }
    group.push(location);
    bytes += own;
  }
  return groups;
}

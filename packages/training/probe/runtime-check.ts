// The part of the determinism check for what an update of Node.js or a decoder can change outside the model's programs:
// V8's math functions, and the file formats that the checked block lacks.

import { createHash } from 'node:crypto';
import path from 'node:path';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { blocksOf } from '@thaw/graph/stages/blocks.ts';
import type { LoadBlock } from '../cache/input-level.ts';
import type { SampleRef } from '../cache/level.ts';
import type { JobContext } from '../stage/job-context.ts';
import { probeSamples } from './probe.ts';

type Checked = Pick<JobContext, 'job' | 'graph' | 'shards' | 'manifest'>;

/** Returns a hex sha256 digest. */
export async function checkRuntime(context: Checked, loadBlock: LoadBlock): Promise<string> {
  const hash = createHash('sha256').update(viewBytes(mathResults()));
  const blockCount = blocksOf(context.graph).length;
  // The power operator differs between V8 versions, so only the powers that the job uses are compared.
  for (const { layerDecay } of context.job.stages)
    hash.update(viewBytes(Float64Array.from({ length: blockCount + 2 }, (_, depth) => layerDecay ** depth)));
  const refs = samplesOfOtherFormats(context);
  if (refs.length > 0) hash.update((await loadBlock(refs)).input);
  return hash.digest('hex');
}

const argumentCount = 2048;

/** The functions of learning-rate schedules, augmentations and targets. ECMAScript does not specify their rounding. */
function mathResults(): Float64Array {
  const functions = [Math.cos, Math.sin, Math.log, (x: number) => Math.exp(3 - x), (x: number) => Math.hypot(x, 1.3)];
  const args = Array.from({ length: argumentCount }, (_, i) => (i + 0.5) / 201);
  return Float64Array.from(functions.flatMap((compute) => args.map((x) => compute(x))));
}

const scannedSamplesMax = 20_000;

/** One training sample for each file extension that the checked block lacks, up to one block. */
export function samplesOfOtherFormats(context: Checked): SampleRef[] {
  const { ids } = context.manifest.sets.train;
  const extensionAt = (index: number): string =>
    /^\.[a-z]\w{1,4}\b/.exec(path.extname(ids.at(index) ?? '').toLowerCase())?.[0] ?? '';
  const seen = new Set(['', ...probeSamples(context).map(({ index }) => extensionAt(index))]);
  const refs: SampleRef[] = [];
  const stride = Math.ceil(ids.length / scannedSamplesMax);
  for (let index = 0; index < ids.length; index += stride) {
    const extension = extensionAt(index);
    if (!seen.has(extension)) refs.push({ set: 'train', index, view: 0 });
    seen.add(extension);
  }
  return refs.slice(0, blockSizeOf(context.graph));
}

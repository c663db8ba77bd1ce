// Formats the advice of `thaw plan` for a GPU job: CPU cores per GPU, shards and micro-batch size.

import { bytesText, plural } from '@thaw/common/text/number-text.ts';
import type { GpuBatches } from '@thaw/plan/gpu-batches.ts';
import type { GpuFeeding } from '@thaw/plan/gpu-feeding.ts';
import { loaderCoresMax } from '@thaw/tasks/modalities/loader-layout.ts';

const capReasons = {
  nodeSize: 'and also uses idle cores',
  datasetSize: 'capped because the dataset is small',
  typicalSamples: 'which suits samples of a typical size',
} as const;

/** `noun` names one sample. */
export function feedingLines(feeding: GpuFeeding, noun: string): string[] {
  const { cores, requestedCores, cappedBy, decodeSeconds, gpuSeconds, referenceGpu } = feeding;
  const time = (seconds: number): string => `${Number((1000 * seconds).toPrecision(2))} ms`;
  const basis =
    decodeSeconds === null
      ? 'one reads texts and one launches kernels'
      : `${time(decodeSeconds)} to decode${feeding.isDecodingMeasured ? ' (measured)' : ''} and ${time(gpuSeconds)} to compute each ${noun}`;
  const cap = cappedBy ? `, ${capReasons[cappedBy]}` : '';
  return [
    `cores   an estimated ${cores} CPU cores keep one ${referenceGpu} busy: ${basis}`,
    ...(cores - 1 > loaderCoresMax
      ? [`        a trainer decodes on at most ${loaderCoresMax}, so the GPU will wait until the cache is filled`]
      : []),
    `        a trainer pod requests ${requestedCores}${cap}; trainers.resources.requests.cpu overrides this`,
  ];
}

/** `shards` is the job's data.shards. */
export function batchLines({ gpus, gpu, isDivisible, advised }: GpuBatches, shards: number): string[] {
  const count = plural(gpus, 'GPU');
  if (!isDivisible)
    return [`shards  this batch size does not divide among ${count}; make data.shards a multiple of ${gpus}`];
  if (!advised) return [`shards  no micro-batch safely fits the ${gpu}; unfreeze fewer layers, or use adapters`];
  if (advised.shards === shards) return [`shards  data.shards and train.microBatch suit ${count} (${gpu})`];
  const stages = advised.stages.map(({ name, microBatch }) => `, and microBatch: ${microBatch} in stage "${name}"`);
  return [
    `shards  for ${count}, set data.shards: ${advised.shards} and train.microBatch: ${advised.microBatch}${stages.join('')}`,
    `        same batch size, about ${bytesText(advised.gpuMemoryBytes)} on the ${gpu}; at most ${plural(advised.shards, 'trainer')} can then train`,
  ];
}

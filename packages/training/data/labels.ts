// Builds label batches for the engine. Boxes, keypoints and masks get the same geometric transform as their sample's
// augmented view. The transform is recovered by replaying the view's random stream without reading any pixels, so
// labels need not be cached with the features.

import { viewStream } from '@thaw/common/data/epoch-order.ts';
import { columnsOf, type DataManifest } from '@thaw/common/data/manifest.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { CoordinateTransformer } from '@thaw/common/labels/affine.ts';
import { isSpatial, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import type { Label, LabelColumn } from '@thaw/common/labels/label.ts';
import { transformAnnotations } from '@thaw/common/labels/transform-annotations.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { type SampleRef, takesAugmentation } from '../cache/level.ts';

export interface LabeledData {
  readonly manifest: Pick<DataManifest, 'sets' | 'skeleton'>;
  readonly job: Pick<ResolvedJob, 'task'> & {
    readonly model: Pick<ResolvedJob['model'], 'preprocessing'>;
    readonly data: Pick<ResolvedJob['data'], 'augment'>;
    readonly train: Pick<ResolvedJob['train'], 'seed'>;
  };
}

export function labelsOf(data: LabeledData, refs: readonly SampleRef[]): LabelColumn {
  const { manifest, job } = data;
  const hasAnnotations = refs.some(({ set }) => columnsOf(manifest, set).regions !== undefined);
  if (!hasAnnotations)
    return Float64Array.from(refs, ({ set, index }) => columnsOf(manifest, set).labels[index] as number);
  const transformer = modalityOf(job.task).coordinateTransformer?.({
    settings: job.model.preprocessing,
    augment: job.data.augment,
  });
  return refs.map((ref) => transformedLabel(data, ref, transformer));
}

function transformedLabel(
  { manifest, job }: LabeledData,
  { set, index, view }: SampleRef,
  transformer?: CoordinateTransformer,
): Label {
  const { ids, regions } = columnsOf(manifest, set);
  const annotations = unpackAnnotations(regions?.at(index) as Uint8Array);
  if (!isSpatial(annotations)) return annotations;
  invariant(transformer !== undefined, `samples of ${job.task} support spatial labels`);
  const random = takesAugmentation({ set, view }) ? viewStream(job.train.seed, view, ids.at(index) as string) : null;
  return transformAnnotations(annotations, transformer(annotations, random), manifest.skeleton);
}

// Splits long videos for evaluation in the same way as a job's test does, so that both report the same metrics.

import { PieceList } from '@thaw/common/data/columns.ts';
import type { Windowing } from '@thaw/common/modalities/modality.ts';
import { chunksIn } from '@thaw/datasets/chunking/chunk-videos.ts';
import type { LabeledSamples } from '@thaw/trainer/inference/messages.ts';

export function videoParts(videos: LabeledSamples, windowing: Windowing): LabeledSamples {
  const segments = new PieceList();
  for (const one of videos.regions ?? []) segments.push(one);
  const columns = { ...videos, paths: videos.files, byteLengths: [], regions: segments.packed() };
  const { ids, paths, labels, stretches = [], regions = [], videos: whole = [] } = chunksIn(columns, 'test', windowing);
  return {
    ids: [...ids],
    files: [...paths],
    labels: [...labels],
    stretches: [...stretches],
    regions: [...regions],
    videos: whole,
  };
}

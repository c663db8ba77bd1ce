// Splits long videos for evaluation in the same way as a job's test does, so that both report the same metrics.

import { PieceList } from '@thaw/common/data/columns.ts';
import type { Windowing } from '@thaw/common/modalities/modality.ts';
import { partsIn } from '@thaw/datasets/cutting/cut-videos.ts';
import type { LabelledSamples } from '@thaw/trainer/inference/messages.ts';

export function videoParts(videos: LabelledSamples, windowing: Windowing): LabelledSamples {
  const moments = new PieceList();
  for (const one of videos.regions ?? []) moments.push(one);
  const columns = { ...videos, paths: videos.files, byteLengths: [], regions: moments.packed() };
  const { ids, paths, labels, stretches = [], regions = [] } = partsIn(columns, 'test', windowing);
  return {
    ids: [...ids],
    files: [...paths],
    labels: [...labels],
    stretches: [...stretches],
    regions: [...regions],
  };
}

// Builds the context that maps a long video's outputs to times: the number of time steps and their duration.

import type { Windowing } from '@thaw/common/modalities/modality.ts';
import { unmovedPlaces } from '@thaw/common/modalities/placement.ts';
import { networkOutput } from '@thaw/common/model/network-output.ts';
import type { Seen } from '@thaw/common/objectives/objective.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import type { NamedFile } from './list-files.ts';
import type { Result } from './open-result.ts';

export interface AnsweredFile extends Pick<NamedFile, 'file'> {
  readonly outputs: Float32Array;
  /** Confidence threshold. */
  readonly scoreMin?: number | undefined;
}

interface LongModel extends Pick<Result, 'task' | 'graph'> {
  readonly windowing: Windowing;
}

export async function seenTimes(
  { task, graph, windowing }: LongModel,
  { file, outputs, scoreMin }: AnsweredFile,
): Promise<Seen> {
  const network = networkOutput(graph);
  const places = outputs.length / network.outputs;
  const ofWindow = (network.grid?.width ?? 1) / windowing.count;
  const seen = { width: (places / ofWindow) * windowing.seconds, height: 1 };
  const seconds = (await modalityOf(task).secondsOf?.(file)) ?? seen.width;
  return {
    ...network,
    grid: { width: places, height: 1 },
    size: { width: seconds, height: 1 },
    placement: { ...seen, map: unmovedPlaces },
    scoreMin,
  };
}

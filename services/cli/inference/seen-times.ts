// What an answer for a long video needs to become times: how many places it has, and how long they last.

import type { Windowing } from '@thaw/common/modalities/modality.ts';
import { unmovedPlaces } from '@thaw/common/modalities/placement.ts';
import { networkOutput } from '@thaw/common/model/network-output.ts';
import type { Seen } from '@thaw/common/objectives/objective.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import type { NamedFile } from './list-files.ts';
import type { Result } from './open-result.ts';

export interface AnsweredFile extends Pick<NamedFile, 'file'> {
  readonly outputs: Float32Array;
  /** The lowest score of what is reported. */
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

// Extracts a job's frozen features of long videos exactly as its trainers read them, so that baselines can train on the
// same values, and runs the trained model on them. Cached features are reused.

import path from 'node:path';
import { splitNames } from '@thaw/common/data/manifest.ts';
import { predictWindows } from '@thaw/engine/sliding-windows.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { openTrainedModel } from '@thaw/inference/model/open-trained-model.ts';
import { timeContext } from '@thaw/inference/prediction/localizer.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import type { Windowing } from '@thaw/tasks/modalities/modality.ts';
import type { PredictedSegment } from '@thaw/tasks/objectives/action-detection/action-segment.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { windowsIn } from '@thaw/training/cache/sample-windows.ts';
import { openFeatures } from '../harness/job-features.ts';

export interface FilmFeatures {
  readonly windowing: Windowing;
  /** The features of each window, [positions, channels], by the absolute path of the video. */
  readonly films: ReadonlyMap<string, readonly Float32Array[]>;
  /** Computes the output of `thaw predict OUT FILE --score 0`, without decoding the video again. */
  finder(out: string): Promise<(file: string) => Promise<readonly PredictedSegment[]>>;
}

/** Call once per process. */
export async function filmFeatures(prepared: PreparedJob, cacheDirectory: string): Promise<FilmFeatures> {
  const { job, manifest, dataRoot } = prepared;
  const modality = modalityOf(job.task);
  const windowing = modality.windows?.(job.model.preprocessing) as Windowing;
  const windows = windowsIn(manifest, windowing);
  const { source, engine, options } = await openFeatures(prepared, cacheDirectory);
  const films = new Map<string, Float32Array[]>();
  for (const set of splitNames) {
    const parts = [...manifest.sets[set].paths].map((file, index) => {
      return { file: path.resolve(dataRoot, file), part: { set, index, view: 0 } };
    });
    await source.fill(parts.map(({ part }) => part));
    for (const { file, part } of parts) {
      await source.prepare([part]);
      const { features } = source.rows([part], 1);
      const floats = features.length / windowing.count;
      const film = films.get(file) ?? [];
      films.set(file, film);
      for (const [i, { window }] of windows.of(part).entries()) {
        film[window?.number ?? 0] = features.slice(i * floats, (i + 1) * floats);
      }
    }
  }
  const finder: FilmFeatures['finder'] = async (out) => {
    const result = await openTrainedModel(out);
    const { graph, weights, preprocessing, labels } = result;
    const program = engine.loadModel(graph, weights, modality.toInput(preprocessing)).stageProgram(options);
    return async (file) => {
      const features = films.get(file) ?? [];
      const outputs = predictWindows(program, { features, blockSize: blockSizeOf(graph), count: windowing.count });
      const seen = await timeContext({ ...result, windowing }, { file, outputs, scoreMin: 0 });
      return objectiveOf(job.task).predictions.format(file, outputs, labels, seen).moments ?? [];
    };
  };
  return { windowing, films, finder };
}

// Loads a trained model for inference on the user's files. Unreadable files are reported and set the exit status to 1;
// the rest are still processed.

import type { World } from '@thaw/common/command/world.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import { plainText } from '@thaw/common/terminal/display-width.ts';
import { writeText } from '@thaw/common/terminal/write-text.ts';
import type { ListedFiles } from '../inputs/list-files.ts';
import { type DeviceChoice, prepareDevice } from '../model/device-choice.ts';
import { threadsOf } from '../model/model-processes.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import { type Inference, withInference } from '../process/inference-process.ts';
import { type InputSample, prepareInputs } from './model-inputs.ts';

export interface InferenceInputs extends ListedFiles, DeviceChoice {
  readonly result: TrainedModel;
  /** Folder for temporary files. */
  readonly folder: string;
  /** Whether stdout also gets a JSON line for each unreadable file, after the predictions. */
  readonly json?: boolean;
}

export interface InferenceSession {
  readonly inference: Inference;
  readonly samples: readonly InputSample[];
  /** Reports a sample that turns out to be unreadable. The reason is printed after its name. */
  readonly refuse: (name: string, reason: string) => void;
}

/**
 * Up to this many inputs are computed one by one on all CPU cores, as in serving. More are computed in the same blocks
 * as in training, which reproduces the test results exactly on a CPU.
 */
const fewRowsMax = 4;

/** Calls `work` with the open model, unless no file can be read. */
export async function withInferenceSession(
  world: World,
  { result, files, unreadable, folder, json, ...choice }: InferenceInputs,
  work: (session: InferenceSession) => Promise<void>,
): Promise<void> {
  const refused: { readonly file: string; readonly error: string }[] = [];
  const refuse = (name: string, reason: string): void => {
    refused.push({ file: name, error: reason });
    writeText(world.stderr, `${plainText(name)} ${plainText(reason)}\n`);
  };
  for (const { name, reason } of unreadable) refuse(name, reason);
  const { samples, preprocessing, unreadable: untokenizable } = await prepareInputs(files, result, folder);
  for (const { name, reason } of untokenizable) refuse(name, reason);
  if (samples.length > 0) {
    const { task, graph, weights, temperature, testViews, loss } = result;
    const { engine, gpus, env } = await prepareDevice(choice, world);
    const isUnbatched = !modalityOf(task).windows && samples.flatMap(({ rows }) => rows).length <= fewRowsMax;
    const threads = isUnbatched && gpus === 0 ? threadsOf(0, engine, result) : 1;
    const model = { task, graph, weights, preprocessing, temperature, testViews, loss, engine, gpus, threads };
    await withInference({ ...model, isBrief: isUnbatched, isExact: !isUnbatched }, env, (opened) => {
      const predict: Inference['predict'] = (rows, _isUnbatched, onNotice) =>
        opened.predict(rows, isUnbatched, onNotice);
      return work({ inference: { ...opened, predict }, samples, refuse });
    });
  }
  if (refused.length === 0) return;
  if (json) writeText(world.stdout, refused.map((one) => `${JSON.stringify(one)}\n`).join(''));
  writeText(world.stderr, `${refused.length} of ${files.length + unreadable.length} could not be read\n`);
  world.exitWith(1);
}

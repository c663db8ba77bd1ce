// Opens a finished model for the files that a user named. Those that cannot be read are listed and counted, and make
// the exit status 1; the others are answered all the same.

import { modalityOf } from '@thaw/common/tasks.ts';
import { type Inference, withInference } from '@thaw/trainer/inference/inference-process.ts';
import { threadsOf } from '../processes/model-processes.ts';
import { engineParts, needParts } from '../processes/needed-parts.ts';
import { plainText } from '../view/display-width.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';
import { type AskedSample, askedRows } from './asked-rows.ts';
import { chosenEngine, type EngineChoice } from './engine-choice.ts';
import type { ListedFiles } from './list-files.ts';
import type { Result } from './open-result.ts';

export interface AskedFiles extends ListedFiles {
  readonly result: Result;
  readonly engine: EngineChoice;
  /** Folder for files that are written on the way. */
  readonly folder: string;
}

export interface AskedModel {
  readonly inference: Inference;
  readonly samples: readonly AskedSample[];
  /** Lists a sample that cannot be read after all. The reason goes on after its name. */
  readonly refuse: (name: string, reason: string) => void;
}

/**
 * So few rows are computed one by one on all processors, as a server does it. More are computed in the blocks of
 * training, which give the last digits of its test.
 */
const fewRowsMax = 4;

/** Calls `work` with the open model, unless no file can be read. */
export async function askModel(
  world: World,
  { result, engine: choice, files, unreadable, folder }: AskedFiles,
  work: (asked: AskedModel) => Promise<void>,
): Promise<void> {
  let refused = 0;
  const refuse = (name: string, reason: string): void => {
    refused += 1;
    writeText(world.stderr, `${plainText(name)} ${plainText(reason)}\n`);
  };
  for (const { name, reason } of unreadable) refuse(name, reason);
  const { samples, preprocessing, unreadable: uncut } = await askedRows(files, result, folder);
  for (const { name, reason } of uncut) refuse(name, reason);
  if (samples.length > 0) {
    const { task, graph, weights, temperature, testViews, loss } = result;
    const engine = chosenEngine(choice, world);
    await needParts(engineParts(engine), world.env);
    const isSoon = !modalityOf(task).windows && samples.flatMap(({ rows }) => rows).length <= fewRowsMax;
    const threads = isSoon ? threadsOf(0, engine, result) : 1;
    const model = { task, graph, weights, preprocessing, temperature, testViews, loss, engine, threads };
    await withInference({ ...model, isBrief: isSoon, isExact: !isSoon }, world.env, (opened) => {
      const predict: Inference['predict'] = (rows, _isSoon, tell) => opened.predict(rows, isSoon, tell);
      return work({ inference: { ...opened, predict }, samples, refuse });
    });
  }
  if (refused === 0) return;
  writeText(world.stderr, `${refused} of ${files.length + unreadable.length} could not be read\n`);
  world.exitWith(1);
}

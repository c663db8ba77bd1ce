// Chooses the form in which labels are written: the one that the user names, or that of the data on which the model was
// trained.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { modalityOf, objectiveOf } from '@thaw/common/tasks.ts';
import { nearest } from '@thaw/common/text/nearest.ts';
import type { LabelWriter } from '@thaw/datasets/formats/label-writer.ts';
import type { Result } from '../inference/open-result.ts';

type Trained = Pick<Result, 'task' | 'labelForm'>;

/** What is written for a result that does not say what its data had: any program for tables opens a list. */
const usual = 'csv';

/** Throws NotSupported for a form that has no place for the labels of the task. */
export async function chosenWriter({ task, labelForm = '' }: Trained, name?: string): Promise<LabelWriter> {
  // The formats need much code that other commands should not wait for.
  const { writersOf } = await import('@thaw/datasets/formats/formats.ts');
  const areTexts = modalityOf(task).standsInLists === true;
  const writers = writersOf(objectiveOf(task).labels).filter(({ isForTexts }) => areTexts || !isForTexts);
  const named = (wanted: string) => writers.find((one) => one.name === wanted.toLowerCase());
  const writer = name === undefined ? (named(labelForm) ?? named(usual) ?? writers[0]) : named(name);
  if (writer) return writer;
  const names = writers.map((one) => one.name);
  const [meant] = nearest(name ?? '', names);
  const hint = meant === undefined ? '' : `; is ${meant} meant?`;
  throw new ThawError(
    'NotSupported',
    `--as: found "${name}" for a model of ${task}; expected ${names.join(', ')}${hint}`,
  );
}

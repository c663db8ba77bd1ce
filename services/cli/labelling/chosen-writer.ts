// Selects the output label format: the one the user names, or that of the model's training data.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { modalityOf, objectiveOf } from '@thaw/common/tasks.ts';
import { nearest } from '@thaw/common/text/nearest.ts';
import type { LabelWriter } from '@thaw/datasets/formats/label-writer.ts';
import type { TrainedModel } from '../inference/open-trained-model.ts';

type Trained = Pick<TrainedModel, 'task' | 'labelForm'>;

/** Fallback if the model does not record its label format. Any spreadsheet program opens CSV. */
const defaultFormat = 'csv';

/** Throws NotSupported if the format cannot represent the task's labels. */
export async function chosenWriter({ task, labelForm = '' }: Trained, name?: string): Promise<LabelWriter> {
  // Imported lazily, so that other commands start faster.
  const { writersOf } = await import('@thaw/datasets/formats/formats.ts');
  const areTexts = modalityOf(task).canBeInline === true;
  const writers = writersOf(objectiveOf(task).labels).filter(({ isForTexts }) => areTexts || !isForTexts);
  const named = (wanted: string) => writers.find((one) => one.name === wanted.toLowerCase());
  const writer = name === undefined ? (named(labelForm) ?? named(defaultFormat) ?? writers[0]) : named(name);
  if (writer) return writer;
  const names = writers.map((one) => one.name);
  const [meant] = nearest(name ?? '', names);
  const hint = meant === undefined ? '' : `; did you mean ${meant}?`;
  throw new ThawError('NotSupported', `--as: found "${name}" for task ${task}; expected ${names.join(', ')}${hint}`);
}

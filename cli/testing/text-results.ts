// Output folders of the tiny text models, with a single epoch so that they are faster to create than the default jobs.

import { type TinyResult, writeTinyResult } from '../../test/support/fixtures/tiny-result.ts';
import {
  chatChanges,
  questionChanges,
  writeTinyChat,
  writeTinyQuestions,
} from '../../test/support/fixtures/tiny-texts.ts';

const kinds = {
  chat: { spec: chatChanges, write: writeTinyChat },
  questions: { spec: questionChanges, write: writeTinyQuestions },
};

/** Writes the trained model to `folder`/out. */
export function writeTextResult(folder: string, kind: keyof typeof kinds): Promise<TinyResult> {
  const { spec, write } = kinds[kind];
  const train = { schedule: { stages: [{ name: 'last', trainable: ['last(1)'], epochs: 1 }] } };
  const changes = { spec: { ...spec, train } };
  return writeTinyResult(folder, { formats: ['safetensors'], images: { perClass: 0 }, changes, write });
}

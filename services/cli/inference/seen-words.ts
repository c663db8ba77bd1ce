// Finds the words of a text that a model has seen, for answers that are names in it.

import { readFile } from 'node:fs/promises';
import { readSampleFile } from '@thaw/common/data/sample-file.ts';
import { networkOutput } from '@thaw/common/model/network-output.ts';
import type { Seen } from '@thaw/common/objectives/objective.ts';
import { modalityOf, objectiveOf } from '@thaw/common/tasks.ts';
import type { NamedFile } from './list-files.ts';
import type { Result } from './open-result.ts';

/** The placement for answers that have no places in a picture. */
export const unmoved = { width: 1, height: 1, map: { xx: 1, xy: 0, yx: 0, yy: 1, left: 0, top: 0 } };

/** The words of a text, and what else a model's answer needs; undefined for a model that finds no names. */
export async function seenWords(
  { task, graph, preprocessing }: Pick<Result, 'task' | 'graph' | 'preprocessing'>,
  { file, piece }: NamedFile,
): Promise<Seen | undefined> {
  if (objectiveOf(task).labels !== 'entities') return undefined;
  const bytes = piece ? await readSampleFile({ file, content: undefined, ...piece }) : await readFile(file);
  const words = (await modalityOf(task).wordsOf?.(bytes, preprocessing, graph)) ?? [];
  return { ...networkOutput(graph), size: unmoved, placement: unmoved, words };
}

// Recognizes folders that only number things, such as the archives of a download or the participants of a study.

import { listText } from '@thaw/common/text/list-text.ts';
import type { SampleList } from '../../sample-list.ts';
import { wordsOf } from '../shared/split-names.ts';

const partWord =
  /^(part|archive|batch|shard|chunk|vol|volume|dis[ck]|fold|subject|participant|session|cam|camera|nturgbd)$/;
/** Words that mark numbered classes, including the prefixes of WordNet ids and of c0 to c9. */
const classWord = /^(class|label|categor|action|activity|gesture|grade|level|stage)|^[cn]$/;

/**
 * Returns how sure it is that class folders are no classes. 'certain': their names say what they number. 'likely': they
 * differ only in a number. Plain numbers are class indices, unless they have the leading zeros of shard numbers.
 */
export function numberedFolders(labels: readonly string[]): 'certain' | 'likely' | null {
  const numbered = labels.filter((label) => /\d/.test(label));
  const shapes = numbered.map((label) => label.replace(/\d+/g, '#'));
  const hasWord = (shape: string, word: RegExp) => wordsOf(shape).some((one) => word.test(one));
  const parts = shapes.filter((shape) => hasWord(shape, partWord) && !hasWord(shape, classWord));
  if (new Set(parts).size < parts.length) return 'certain';
  const [shape = '', other] = new Set(shapes);
  if (numbered.length < Math.max(2, labels.length) || other !== undefined || hasWord(shape, classWord)) return null;
  return shape !== '#' || labels.every((label) => /^00\d{3,}$/.test(label)) ? 'likely' : null;
}

/** Warns a job that uses such folders as classes. */
export function numberedFolderWarnings({ labels }: SampleList): string[] {
  if (numberedFolders(labels) !== 'certain') return [];
  const names = listText(
    labels.map((label) => JSON.stringify(label)),
    3,
  );
  const remedy = 'if they are not, add a table with the columns path and label';
  return [`the folders ${names} are used as classes, but look like numbered parts or participants; ${remedy}`];
}

// The names of dataset splits, in columns, folders and file names alike.

import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';

/** Returns the split that a name such as "Train", "val" or "dev" refers to. */
export function splitNamed(name: string): SplitName | undefined {
  const key = nameKey(name).toLowerCase();
  return commonNames.get(key) ?? otherNames.get(key);
}

/** Like `splitNamed`, without names such as dev and eval, which may have other meanings. */
export function commonSplitNamed(name: string): SplitName | undefined {
  return commonNames.get(nameKey(name).toLowerCase());
}

const byAlias = (aliases: Partial<Record<SplitName, string>>): ReadonlyMap<string, SplitName> =>
  new Map(splitNames.flatMap((set) => aliases[set]?.split(' ').map((alias) => [alias, set] as const) ?? []));
const commonNames = byAlias({ train: 'train training', validation: 'val valid validation', test: 'test testing' });
/** Less common names. CoNLL-2003 has testa and testb. */
const otherNames = byAlias({
  train: 'trainset trainlist',
  validation: 'dev devel eval validate valset vallist devset testa',
  test: 'holdout heldout testset testlist testb',
});

/** Returns the split that any word of a name or path refers to, as in seg_train, TestImages or val/000.tar. */
export function splitInName(name: string, splitOf = splitNamed): SplitName | undefined {
  const words = wordsOf(name);
  // In tweet_eval_train or test-dev, the less common name is part of the dataset's name.
  const common = words.map((word) => commonNames.get(word));
  return [...common, ...words.map((word) => splitOf(word))].find((set) => set !== undefined);
}

/**
 * Assigns files or folders to splits by their relative paths; null unless the names distinguish a held-out split. A
 * name without a split is training data if nothing is named so, and is otherwise absent from the result.
 */
export function splitsOfFiles(names: readonly string[]): ReadonlyMap<string, SplitName> | null {
  const words = names.map(wordsOf);
  // Words that all names begin with are the dataset's name, as in training_data_train and training_data_test.
  const shared = Math.max(0, words[0]?.findIndex((word, i) => words.some((other) => other[i] !== word)) ?? 0);
  const endings = words.map((all) => all.slice(shared).join(' '));
  const found = endings.map((name) => splitInName(name));
  const isEval = (i: number): boolean => found[i] === 'validation' && /\beval\b/.test(endings[i] as string);
  // Next to another validation set, "eval" is the test set.
  const isEvalTest = !found.includes('test') && found.some((set, i) => set === 'validation' && !isEval(i));
  const unnamed = found.includes('train') ? undefined : 'train';
  // Without a training file, a name such as unit_testing or web_dev is a topic.
  const isTopic = (name: string, i: number): boolean => found[i] !== undefined && !splitNamed(name.split(' ')[0] ?? '');
  if (unnamed && found.includes(undefined) && endings.some(isTopic)) return null;
  const assigned = new Map<string, SplitName>();
  for (const [i, name] of names.entries()) {
    const set = isEvalTest && isEval(i) ? 'test' : (found[i] ?? unnamed);
    if (set) assigned.set(name, set);
  }
  return new Set(assigned.values()).size > 1 ? assigned : null;
}

/** Describes such an assignment for the summary of a dataset. */
export function splitFilesText(assigned: ReadonlyMap<string, SplitName>): string {
  const parts = splitNames.flatMap((set) => {
    const [first, ...others] = [...assigned.keys()].filter((name) => assigned.get(name) === set);
    return first === undefined ? [] : [`${set} from ${first}${others.length > 0 ? ` and ${others.length} more` : ''}`];
  });
  return parts.join(', ');
}

/** Returns the lowercase ASCII words of a name in snake case, camel case or any other notation. */
export function wordsOf(name: string): string[] {
  return (
    name
      .replace(/([a-z])([A-Z])/g, '$1 $2')
      .toLowerCase()
      .match(/md5|sha\d+|[a-z]+/g) ?? []
  );
}

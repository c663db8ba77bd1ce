// Recognizes columns, folders and file names that look like a person or a recording. A name alone is weak evidence, so it
// causes a warning, and changes no split.

import type { SplitName } from '@thaw/common/data/manifest.ts';
import type { SampleList } from '../sample-list.ts';

const sources =
  'actor|animal|athlete|child|donor|driver|individual|participant|patient|performer|person|player|recording|session|' +
  'signer|speaker|student|subj|subject|surgeon|talker|user|volunteer|worker|writer';
const columnName = new RegExp(`^(${sources})|^(camera|episode|scene|sequence|shot|source|trial|video)$`, 'i');
const identifierName = /[_ .-](id|no|nr|number)$|[a-z]I[dD]$|[_ .-]I[dD]$/;
/** Such as signer3 or Subject_04 anywhere, or a folder P01. */
const numberedSource = new RegExp(`(?<![a-z])(${sources})[-_ ]?\\d+|(?<=^|/)[fmps]\\d{1,3}(?=/)`, 'i');
/** One for each split. */
const sourcesMin = 3;

export function suggestsSource(column: string): boolean {
  return columnName.test(column) || identifierName.test(column);
}

/** Warns if the samples' paths name sources that span several splits. */
export function sourceNameWarnings(samples: SampleList, sets: readonly SplitName[]): string[] {
  const found = new Map<
    string,
    { readonly splits: Set<SplitName | undefined>; readonly labels: Set<string>; readonly isNumbered: boolean }
  >();
  let index = 0;
  for (const { id, label } of samples) {
    const set = sets[index++];
    const parts = id.split('/').filter(Boolean);
    const numbered = numberedSource.exec(parts.filter((part) => part !== label).join('/'))?.[0];
    const name = numbered ?? (parts.length > 2 && parts[0] === label ? parts[1] : undefined);
    if (name === undefined) continue;
    const source = found.get(name) ?? { splits: new Set(), labels: new Set(), isNumbered: numbered !== undefined };
    source.splits.add(set);
    source.labels.add(label);
    found.set(name, source);
  }
  // A subfolder that recurs in several classes is no subclass.
  const likely = [...found].filter(([, { labels, isNumbered }]) => isNumbered || labels.size > 1);
  const [name] = likely.find(([, { splits }]) => splits.size > 1) ?? [];
  if (likely.length < sourcesMin || name === undefined) return [];
  return [
    `samples with "${name}" in their path are in several splits; if it names a person or a recording, that inflates the ` +
      'metrics: list the files in a table with the columns path, label and group',
  ];
}

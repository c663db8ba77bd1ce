// Warns of what a folder of classes holds besides the samples that are read, so that nobody unknowingly trains on half
// of the data.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { plural } from '@thaw/common/text/number-text.ts';

export interface PassedOver {
  readonly root: string;
  readonly of: SampleFiles;
  /** Number of samples that are read. */
  readonly read: number;
  /** Paths of files in the classes' folders that are no samples. */
  readonly others: readonly string[];
  /** Samples that lie beside the classes' folders. */
  readonly beside: readonly string[];
}

/** Files that accompany samples or belong to the desktop. */
const companions = /(^|\/)(thumbs\.db|desktop\.ini|[^/]*\.(txt|md|json|jsonl|csv|tsv|xml|ya?ml|html?|log|py|ipynb))$/i;
/**
 * Files that belong to the desktop. Where samples are texts, other forms of text may be samples that somebody counts
 * on.
 */
const companionsOfTexts = /(^|\/)(thumbs\.db|desktop\.ini)$/i;
const kindsShownMax = 5;

export function passedOverWarnings({ root, of, read, others, beside }: PassedOver): string[] {
  const passed = of.standsInLists ? companionsOfTexts : companions;
  const left = others.filter((file) => !passed.test(file));
  const name = path.basename(root);
  const warnings: string[] = [];
  if (left.length > 0) {
    const all = plural(read + left.length, 'file');
    warnings.push(
      `${left.length} of ${all} in ${name} are left out, because Thaw does not read them: ${fileKinds(left)}`,
    );
  }
  if (beside.length > 0) {
    const which = beside.length === 1 ? `1 ${of.noun} lies` : `${beside.length} ${of.noun}s lie`;
    const left = beside.length === 1 ? 'is left out:' : 'are left out, such as';
    warnings.push(`${which} in ${name} itself, in no folder of a class, and ${left} ${beside[0]}`);
  }
  return warnings;
}

/** Counts of files by extension, the most frequent first, such as "6 .HEIC, 1 without an extension". */
export function fileKinds(files: Iterable<string>): string {
  const kinds = new Map<string, { readonly shown: string; count: number }>();
  for (const file of files) {
    const extension = path.extname(file);
    const kind = kinds.get(extension.toLowerCase()) ?? { shown: extension || 'without an extension', count: 0 };
    kind.count += 1;
    kinds.set(extension.toLowerCase(), kind);
  }
  const shown = [...kinds.values()].sort((a, b) => b.count - a.count).map(({ shown, count }) => `${count} ${shown}`);
  const more = shown.length - kindsShownMax;
  return more > 0 ? `${shown.slice(0, kindsShownMax).join(', ')} and ${more} other kinds` : shown.join(', ');
}

/** The error for a folder of classes that has no samples, or a class without any. */
export function noClasses(
  found: string,
  { root, field, of }: Pick<PassedOver, 'root' | 'of'> & { readonly field: string },
): ThawError {
  const expected = `expected one folder per class with ${[...of.extensions].join(' ')} files`;
  return new ThawError('DataInvalid', `${field}: ${root}: found ${found}; ${expected}`);
}

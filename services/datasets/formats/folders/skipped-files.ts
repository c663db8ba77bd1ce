// Warns about skipped files in a class folder dataset, so that users do not unknowingly train on part of their data.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { plural } from '@thaw/common/text/number-text.ts';

export interface SkippedFiles {
  readonly root: string;
  readonly of: SampleFiles;
  /** Number of samples that are read. */
  readonly read: number;
  /** Paths of the files in class folders that are not samples. */
  readonly others: readonly string[];
  /** Sample files outside any class folder. */
  readonly topLevel: readonly string[];
}

/** Sidecar and desktop metadata files, which are skipped silently. */
const sidecarFiles =
  /(^|\/)(thumbs\.db|desktop\.ini|[^/]*\.(txt|md|json|jsonl|csv|tsv|xml|ya?ml|html?|log|py|ipynb))$/i;
/**
 * Desktop metadata files. In a text dataset, files in other text formats may be intended as samples, so they get a
 * warning.
 */
const desktopFiles = /(^|\/)(thumbs\.db|desktop\.ini)$/i;
const kindsShownMax = 5;

export function skippedFileWarnings({ root, of, read, others, topLevel }: SkippedFiles): string[] {
  const silentlySkipped = of.canBeInline ? desktopFiles : sidecarFiles;
  const skipped = others.filter((file) => !silentlySkipped.test(file));
  const name = path.basename(root);
  const warnings: string[] = [];
  if (skipped.length > 0) {
    const all = plural(read + skipped.length, 'file');
    warnings.push(`skipped ${skipped.length} of ${all} in ${name} because of their file type: ${fileKinds(skipped)}`);
  }
  if (topLevel.length > 0) {
    const lead = topLevel.length === 1 ? ':' : ', such as';
    warnings.push(
      `skipped ${plural(topLevel.length, of.noun)} in ${name} outside any class folder${lead} ${topLevel[0]}`,
    );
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
  return more > 0 ? `${shown.slice(0, kindsShownMax).join(', ')} and ${more} other types` : shown.join(', ');
}

/** Returns the error for a dataset or class folder without samples. */
export function noClassesError(
  found: string,
  { root, field, of }: Pick<SkippedFiles, 'root' | 'of'> & { readonly field: string },
): ThawError {
  const skip = found.startsWith('no ') ? '; list other folders in data.ignore' : '';
  const expected = `expected one folder per class with ${[...of.extensions].join(' ')} files${skip}`;
  return new ThawError('DataInvalid', `${field}: ${root}: found ${found}; ${expected}`);
}

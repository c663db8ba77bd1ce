// Finds the tables of a dataset whose rows are annotated images, and lists the images that Parquet tables embed.

import path from 'node:path';
import type { OpenedParquet } from '../records/parquet-file.ts';
import type { SplitFile } from '../records/split-files.ts';
import { splitsOfFiles } from '../shared/split-names.ts';
import { type AnnotationSource, type ListedImage, openedMax } from './listed-image.ts';

/** Returns the files whose names match `fileNames` and whose content passes `isTable`, with their splits. */
export async function findTables(
  { root, only, files }: AnnotationSource,
  fileNames: RegExp,
  isTable: (name: string) => Promise<boolean>,
): Promise<SplitFile[]> {
  const candidates = only === undefined ? files.filter((file) => fileNames.test(file)) : [only];
  const names: string[] = [];
  for (const [i, name] of candidates.entries())
    if ((i < openedMax || names.length > 0) && (await isTable(name))) names.push(name);
  const splits = splitsOfFiles(names);
  return [...(splits?.keys() ?? names)].map((name) => ({ name, file: path.join(root, name), set: splits?.get(name) }));
}

/** Lists the image in a cell. `line` is the row number, counted from 1. */
export function embeddedImage(
  { name, file }: SplitFile,
  parquet: OpenedParquet,
  { column, line }: { readonly column: string; readonly line: number },
): Pick<ListedImage, 'id' | 'file' | 'embedded'> {
  return { id: `${name}:${line}`, file, embedded: () => parquet.bytesAt(column, line - 1) };
}

// Reads bounding boxes from CSV, JSON and Parquet tables, with one row per box or per image. A row without a box declares a
// background image. A folder may have one table for each split.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { openParquet, parquetFileNames, type RowGroupCache } from '../records/parquet-file.ts';
import { type SplitFile, splitFileWarnings, useSplitFiles } from '../records/split-files.ts';
import { FileFinder } from '../shared/find-file.ts';
import { splitNamed, wordsOf } from '../shared/split-names.ts';
import { annotationFormat } from './annotation-format.ts';
import { embeddedImage, findTables } from './annotation-tables.ts';
import { boxConvention } from './box-tables/box-convention.ts';
import { boxRecords, isBoxTable } from './box-tables/box-records.ts';
import { type BoxRow, BoxRowReader } from './box-tables/box-rows.ts';
import { groupOf } from './image-list.ts';
import type { AnnotationSource, ListedImage } from './listed-image.ts';
import { splitOfPath } from './pair-files.ts';
import { haveSplits, predefinedSplitWarnings } from './splits/predefined-splits.ts';

export const boxTable = annotationFormat('a table of boxes', [], async (source) => {
  const { ledger } = source;
  const tables = await findTables(source, /\.([ct]sv|jsonl|ndjson|parquet)$/i, (name) => isBoxTable(name, source));
  if (tables.length === 0) return null;
  const found: Found = { images: new Map(), missing: new Set() };
  const reader = new BoxRowReader(source);
  const rowGroups: RowGroupCache = new Map();
  for (const table of tables) {
    const parquet = parquetFileNames.test(table.name) ? await openParquet(table.file, rowGroups) : undefined;
    const rows: BoxRow[] = [];
    for (const { object, line, position: recordPosition } of await boxRecords(table.file, source)) {
      const position = { file: table.file, line: recordPosition ?? line };
      const row = ledger.parseRow(position, () => reader.read(object, `${position.file}:${position.line}`));
      if (!row) continue;
      if (parquet?.embedded.includes(row.column)) {
        const image = embeddedImage(table, parquet, { column: row.column, line });
        found.images.set(row.location, { ...row, ...image, set: row.set ?? table.set });
      } else rows.push(row);
    }
    addRows(rows, table, source, found);
  }
  const images = [...found.images.values()];
  const { edgesOf, text } = await boxConvention(images, source);
  const { labelColumn, splitColumn } = reader;
  ledger.describe({ labels: `${labelColumn ? `column "${labelColumn}"` : 'one class'}, with boxes as ${text}` });
  if (splitColumn && haveSplits(images)) ledger.describe({ splits: `column "${splitColumn}"` });
  useSplitFiles(tables, ledger);
  const listedImages = images.map(
    ({ boxes, size, ...image }): ListedImage => ({
      ...image,
      async read(actual) {
        const objects = boxes.map((box) => ({
          name: box.name,
          isIgnored: box.isIgnored,
          edges: edgesOf(box, size ?? actual),
        }));
        return { kind: 'objects', objects, size };
      },
    }),
  );
  const warnings = [...splitFileWarnings(tables, source.ledger), ...predefinedSplitWarnings(images)];
  return { images: listedImages, names: [], missing: [...found.missing], searched: found.searched, warnings };
});

interface Found {
  /** The images by absolute path, or by table and row if they are embedded. */
  readonly images: Map<string, BoxRow & Pick<ListedImage, 'id' | 'file' | 'embedded'>>;
  readonly missing: Set<string>;
  searched?: string;
}

/** Merges the rows of each image. Throws DataInvalid if an image is in two splits. */
function addRows(rows: readonly BoxRow[], table: SplitFile, source: AnnotationSource, found: Found): void {
  const { root, only, of } = source;
  const folder = path.dirname(table.file);
  const subset = wordsOf(path.basename(table.name)).find((word) => splitNamed(word)) ?? '';
  const parents = [folder, path.join(folder, 'images'), root, path.join(folder, '..', 'images')];
  const finder = new FileFinder({
    folders: [folder, ...parents.flatMap((parent) => [path.join(parent, subset), parent])],
    others: source.images.map((image) => path.join(root, image)),
    below: only === undefined ? undefined : root,
    extensions: of.extensions,
    listed: () => rows.map(({ image }) => image),
  });
  for (const row of rows) {
    const file = finder.find(row.image);
    if (file === null) {
      found.missing.add(row.image);
      found.searched ??= finder.searched;
      continue;
    }
    const id = path.relative(root, file).replaceAll(path.sep, '/');
    const set = row.set ?? table.set ?? splitOfPath(id);
    const first = found.images.get(file);
    if (!first) found.images.set(file, { ...row, id, file, set, group: row.group ?? groupOf(id) });
    else if (first.set === set) first.boxes.push(...row.boxes);
    else {
      const conflict = `${id} is in the ${set} set, but ${first.location} puts it in the ${first.set} set`;
      throw new ThawError('DataInvalid', `${row.location}: ${conflict}; expected each image in only one split`);
    }
  }
}

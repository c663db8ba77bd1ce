// Reads Parquet tables that embed an image and its mask in each row, as the Hugging Face hub stores segmentation data.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { nullIfInvalid } from '../../accounting/invalid-rows.ts';
import { type OpenedParquet, openParquet, parquetFileNames, type RowGroupCache } from '../../records/parquet-file.ts';
import { type SplitFile, splitFileWarnings, useSplitFiles } from '../../records/split-files.ts';
import { splitNamed, wordsOf } from '../../shared/split-names.ts';
import { embeddedImage, findTables } from '../annotation-tables.ts';
import { isBoxTable } from '../box-tables/box-records.ts';
import type { AnnotationSource, ListedImage, ListedImages } from '../listed-image.ts';
import { haveSplits, predefinedSplitWarnings } from '../splits/predefined-splits.ts';
import type { MaskFile } from './decode-mask.ts';
import { masksAtOnce } from './legend/mask-summary.ts';
import { openMasks, whyEmpty } from './read-masks.ts';

/** Returns a function that lists the images of such tables; null if the source has none. */
export async function findMaskTables(source: AnnotationSource): Promise<(() => Promise<ListedImages>) | null> {
  const isMaskTable = async (name: string): Promise<boolean> => {
    const file = path.join(source.root, name);
    const parquet = parquetFileNames.test(name) && (await openParquet(file).catch(nullIfInvalid));
    if (!parquet || !maskColumns(parquet, source)) return false;
    return source.wanted === 'masks' || !(await isBoxTable(name, source));
  };
  const tables = await findTables(source, parquetFileNames, isMaskTable);
  return tables.length === 0 ? null : () => listTables(tables, source);
}

interface MaskColumns {
  readonly image: string;
  readonly mask: string;
}

function maskColumns(
  { fileColumns }: OpenedParquet,
  { columns, wanted, ledger }: AnnotationSource,
): MaskColumns | null {
  const names = fileColumns.filter((name) => !ledger.ignore.hasName(name));
  const isCalledMask = (name: string): boolean =>
    wordsOf(name).some((word) => /^(masks?|labels?|annotations?|seg\w*|gt)$/.test(word));
  // Only the task makes an arbitrary second column of images a mask.
  const second =
    wanted === 'masks' && names.length === 2 ? names.findLast((name) => name !== columns?.path) : undefined;
  const mask = columns?.label ?? names.find(isCalledMask) ?? second;
  const image = columns?.path ?? names.find((name) => name !== mask);
  return image && mask && image !== mask && names.includes(image) && names.includes(mask) ? { image, mask } : null;
}

type MaskRow = Omit<ListedImage, 'read'> & { readonly mask: MaskFile };

async function listTables(tables: readonly SplitFile[], source: AnnotationSource): Promise<ListedImages> {
  const { ledger } = source;
  const rowGroups: RowGroupCache = new Map();
  const labeled: { readonly table: SplitFile; readonly rows: readonly MaskRow[]; readonly column: string }[] = [];
  for (const table of tables) {
    const parquet = await openParquet(table.file, rowGroups);
    const columns = maskColumns(parquet, source) as MaskColumns;
    if (table.set === 'test' && !parquet.embedded.includes(columns.mask)) {
      ledger.useFile(table.file);
      ledger.skip({ kind: 'file', name: table.name, location: table.name, remedy: 'a test set needs masks' });
    } else labeled.push({ table, rows: await rowsOf(table, parquet, columns, source), column: columns.mask });
  }
  const rows = labeled.flatMap((one) => one.rows);
  const { legend, read } = await openMasks(
    rows.map(({ mask }) => mask),
    source,
  );
  ledger.describe({ labels: `masks in the column "${labeled[0]?.column}"; ${legend.text}` });
  useSplitFiles(
    labeled.map(({ table }) => table),
    ledger,
  );
  if (haveSplits(rows)) ledger.describe({ splits: 'column "split"' });
  return {
    images: rows.map(({ mask, ...image }) => ({ ...image, read: () => read([mask]) })),
    names: legend.names,
    missing: [],
    warnings: [...(legend.warnings ?? []), ...splitFileWarnings(tables, ledger), ...predefinedSplitWarnings(rows)],
    whyEmpty,
    atOnce: masksAtOnce,
  };
}

/** Throws DataInvalid if a column has paths instead of files. */
async function rowsOf(
  table: SplitFile,
  parquet: OpenedParquet,
  columns: MaskColumns,
  { ledger, group = 'group' }: AnnotationSource,
): Promise<MaskRow[]> {
  const byPath = [columns.image, columns.mask].find((name) => !parquet.embedded.includes(name));
  if (byPath !== undefined) {
    const expected = 'expected embedded images and masks, or a folder of images and masks as the source';
    throw new ThawError('DataInvalid', `${table.file}: found no bytes in the column "${byPath}"; ${expected}`);
  }
  return (await parquet.readRecords()).map((record, row) => {
    const location = `${table.file}:${row + 1}`;
    const set = table.set ?? splitNamed(String(record.split));
    const used = [columns.image, columns.mask, group, ...(set && !table.set ? ['split'] : [])];
    ledger.useFields(record, { used, metadata: ['width', 'height'] }, location);
    const bytes = async (): Promise<Buffer> => {
      const found = await parquet.bytesAt(columns.mask, row);
      if (found) return Buffer.from(found);
      throw new ThawError('DataInvalid', `${location}: found no mask; expected an image in "${columns.mask}"`);
    };
    return {
      ...embeddedImage(table, parquet, { column: columns.image, line: row + 1 }),
      location,
      set,
      group: String(record[group] ?? '') || undefined,
      mask: { location, bytes },
    };
  });
}

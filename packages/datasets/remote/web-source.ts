// Opens a `spec.data.source` on a web server: a table of samples, or tars. A web server has no listing, so the table's
// paths are taken as they are written.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { readRemote } from '@thaw/fetching/read-remote.ts';
import { webRoot } from '@thaw/fetching/remote-root.ts';
import { withInvalidRows } from '../formats/accounting/invalid-rows.ts';
import { supportsTables, supportsTars } from '../formats/formats.ts';
import { parquetFileNames } from '../formats/records/parquet-file.ts';
import { readSampleTable } from '../formats/tables/sample-table.ts';
import { isTar } from '../formats/tars/tar-names.ts';
import type { DataSpec } from '../list-samples.ts';
import { mapColumn } from '../splits/units.ts';
import { filesOf } from './remote-files.ts';
import { webStamps } from './web-stamps.ts';
import { listWebTars, type WebListing, type WebOptions } from './web-tars.ts';

const field = 'spec.data.source';
const tableBytesMax = 2 ** 30;

export function isOnWeb(source: string): boolean {
  return /^https?:/.test(source);
}

/** Lists the samples. Throws JobInvalid, NotSupported, SourceNotFound, DataInvalid or SetupMissing. */
export async function listWeb(spec: DataSpec, options: WebOptions): Promise<WebListing> {
  const { source, format, labels } = spec;
  if (parquetFileNames.test(source) || !supportsTables(labels)) {
    const found = `${supportsTables(labels) ? 'Parquet files' : 'labels for this task'} cannot be read from a web server`;
    throw new ThawError('NotSupported', `${field}: ${found}; download the data and use file:PATH`);
  }
  if (isTar(source) && supportsTars(labels)) return listWebTars(spec, options);
  if (!isTar(source) && (format ?? 'csv') === 'csv') return readWebTable(spec, options);
  const expected = `expected https://HOST/FILE.csv${supportsTars(labels) ? ', or tars as https://HOST/{00..99}.tar' : ''}`;
  throw new ThawError('JobInvalid', `${field}: folders on a web server cannot be listed; ${expected}`);
}

async function readWebTable(spec: DataSpec, { fetching, ledger }: WebOptions): Promise<WebListing> {
  const { source, split, labels, columns, encoding, of, missingMax } = spec;
  const root = webRoot(source, field);
  const { shown } = root.list;
  fetching?.(shown);
  const { bytes } = await readRemote(root.list, field, { bytesMax: tableBytesMax, fetching });
  const group = split.kind === 'hash' ? split.group : undefined;
  const options = { labels, of, group, columns, encoding, mayMiss: missingMax !== undefined, ledger };
  const { samples, warnings } = await withInvalidRows(ledger, () =>
    readSampleTable(shown, field, { ...options, remote: { bytes, root: root.shown } }),
  );
  const look = async () => {
    fetching?.(`the versions of the files in ${shown}`);
    const paths = mapColumn(samples.files, (file) => path.relative(root.shown, file));
    const bytes = new Float64Array(samples.length).fill(Number.NaN);
    return { bytes, stamps: await webStamps(root, paths), isFromServer: true };
  };
  return {
    location: shown,
    format: 'csv',
    samples,
    warnings,
    filesOf: look,
    root: root.shown,
    remote: filesOf(root, false),
  };
}

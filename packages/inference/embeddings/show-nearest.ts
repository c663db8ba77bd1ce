// Finds the nearest neighbors of queries in an embedding set and shows them in the terminal, as JSON or on an HTML
// page.

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { isBucketAddress } from '@thaw/common/data/bucket-address.ts';
import type { RemoteFiles } from '@thaw/common/data/remote-files.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { filesOf } from '@thaw/datasets/remote/remote-files.ts';
import { isMountedPath, mountedAddress } from '@thaw/datasets/storage/mounts.ts';
import { bucketRoot } from '@thaw/fetching/remote-root.ts';
import { nearestPage, type ShownSample } from '@thaw/pages/nearest-page.ts';
import { makeThumbnails, type Thumbnail } from '@thaw/pages/report/page/thumbnails.ts';
import { readText } from '@thaw/tasks/modalities/texts/read-text.ts';
import { protectInputs } from '@thaw/terminal/command/protect-inputs.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { padToWidth, plainText } from '@thaw/terminal/display-width.ts';
import { defaultColumns, elideEnd, elideStart, widest } from '@thaw/terminal/text-columns.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import type { InferenceContext } from '../inference-context.ts';
import { sampleBytes } from '../inputs/named-file.ts';
import { embeddingsBase, openEmbeddingSet } from './embedding-files.ts';
import {
  findQueries,
  type LocatedEntry,
  located,
  modalityOfSet,
  type NamedSet,
  type QueryOptions,
} from './find-queries.ts';
import { nearestRows } from './nearest-rows.ts';

export interface NearestOptions extends QueryOptions {
  readonly top: number;
  readonly json: boolean;
  readonly page?: string;
}

interface QueryResult {
  readonly query: LocatedEntry;
  readonly nearest: readonly { readonly entry: LocatedEntry; readonly similarity: number }[];
}

/** Maximum number of samples on a page, which embeds their thumbnails. */
const pageSamplesMax = 2000;
/** Maximum number of characters of a text on a page. */
const quotedCharactersMax = 2000;

export async function showNearest(
  work: InferenceContext,
  name: string,
  names: readonly string[],
  options: NearestOptions,
) {
  const { world } = work;
  if (options.page !== undefined) {
    await requirePage(world.cwd, options.page);
    await protectInputs(world, { option: '--page', writes: [options.page] }, [name, ...names]);
  }
  const opened = await openEmbeddingSet(await embeddingsBase(work, name), name);
  const set = {
    ...opened,
    name,
    folder: path.resolve(world.cwd, isBucketAddress(name) ? '' : path.dirname(name), opened.about.folder),
  };
  let errorLines = '';
  const queries = await findQueries(work, set, names, {
    ...options,
    onUnreadable(unreadable) {
      if (options.json)
        errorLines = unreadable.map(({ id, error }) => `${JSON.stringify({ query: id, error })}\n`).join('');
    },
  });
  if (queries.length === 0) return writeText(world.stdout, errorLines);
  const found = await nearestRows(set.vectors(), queries, options.top);
  const entries = await entriesAt(set, new Set(found.flat().map(({ row }) => row)));
  const results = queries.map(({ entry: query }, i) => ({
    query,
    nearest: (found[i] ?? []).map(({ row, similarity }) => ({ entry: entries.get(row) as LocatedEntry, similarity })),
  }));
  work.ending.throwIfAborted();
  const { isTTY, columns = defaultColumns } = world.stdout;
  for (const [i, result] of results.entries()) {
    const text = options.json ? jsonOf(result) : `${i > 0 ? '\n' : ''}${linesOf(result, isTTY ? columns : Infinity)}`;
    writeText(world.stdout, `${text}\n`);
  }
  writeText(world.stdout, errorLines);
  if (options.page !== undefined) await writePage(work, options.page, { set, results });
}

/** Refuses to overwrite an unrelated file, such as a query that was mistaken for the value of --page. */
async function requirePage(cwd: string, page: string): Promise<void> {
  if (!/\.html?$/i.test(page))
    throw new ThawError('NotSupported', `--page: found ${page}; expected a name that ends in .html`);
  const existing = await readFile(path.resolve(cwd, page), 'utf8').catch(() => null);
  if (existing === null || existing.includes('<main class="nearest">')) return;
  const found = `${page} exists and was not written by \`thaw nearest\``;
  throw new ThawError('OutputConflict', `--page: ${found}; choose another name, or remove the file first`);
}

async function entriesAt(set: NamedSet, rows: ReadonlySet<number>): Promise<Map<number, LocatedEntry>> {
  const found = new Map<number, LocatedEntry>();
  let first = 0;
  for await (const entries of set.entries()) {
    for (const [i, entry] of entries.entries())
      if (rows.has(first + i)) found.set(first + i, located(entry, set.folder));
    first += entries.length;
  }
  return found;
}

function jsonOf({ query, nearest }: QueryResult): string {
  return JSON.stringify({
    query: query.id,
    nearest: nearest.map(({ entry: { id, text }, similarity }) => ({ id, similarity, text: text ?? undefined })),
  });
}

/** Formats a query with one line per neighbor. Texts are truncated at the end, and ids at the start. */
function linesOf({ query, nearest }: QueryResult, columns: number): string {
  const oneLine = (text: string): string =>
    plainText(text.slice(0, quotedCharactersMax).trim().replaceAll(/\s+/g, ' '));
  const room = columns - '  -0.000  '.length;
  const hasTexts = nearest.some(({ entry }) => entry.text);
  const ids = nearest.map(({ entry }) => elideStart(plainText(entry.id), hasTexts ? Math.floor(room / 3) : room));
  const width = widest(ids);
  const lines = nearest.map(({ entry: { text }, similarity }, i) => {
    const id = ids[i] as string;
    const sample = text ? `${padToWidth(id, width)}  ${elideEnd(oneLine(text), room - width - 2)}` : id;
    return `${similarity.toFixed(3).padStart(8)}  ${sample}`;
  });
  const title = query.text
    ? elideEnd(oneLine(query.text === query.id ? query.id : `${query.id}: ${query.text}`), columns)
    : elideStart(plainText(query.id), columns);
  return [title, ...(lines.length > 0 ? lines : ['  the file contains no other sample'])].join('\n');
}

interface SearchResults {
  readonly set: NamedSet;
  readonly results: readonly QueryResult[];
}

async function writePage(
  { world, ending }: InferenceContext,
  page: string,
  { set, results }: SearchResults,
): Promise<void> {
  const remote = objectReader(world);
  const thumbnails = new Map<LocatedEntry, Thumbnail>();
  const show = async (entry: LocatedEntry): Promise<ShownSample> => {
    ending.throwIfAborted();
    const thumbnail = thumbnails.get(entry) ?? (await thumbnailOf(entry, set, remote));
    thumbnails.set(entry, thumbnail);
    return { id: entry.text === entry.id ? null : entry.id, thumbnail };
  };
  const queries = [];
  let room = pageSamplesMax;
  for (const { query, nearest } of results) {
    if (queries.length > 0 && nearest.length >= room) break;
    const shown = [];
    for (const { entry, similarity } of nearest.slice(0, room)) shown.push({ ...(await show(entry)), similarity });
    queries.push({ query: await show(query), nearest: shown });
    room -= shown.length + 1;
  }
  const { model } = set.about;
  const { noun } = modalityOfSet(set.about);
  const html = nearestPage({ name: set.name, model, noun, count: set.count, queries, queryCount: results.length });
  await writeFileAtomic(path.resolve(world.cwd, page), html, 'writing the page');
  const part = queries.length < results.length ? `, with the first ${queries.length} of ${results.length} queries` : '';
  const [missingEntry] = [...thumbnails.keys()].filter(
    ({ file }) => typeof file === 'string' && !isMountedPath(file) && !existsSync(file),
  );
  if (missingEntry) {
    const remedy = `paths are relative to the folder of ${set.name}, so move that file together with its samples`;
    writeText(
      world.stderr,
      `${plainText(`warning: the page lacks samples such as ${missingEntry.file}; ${remedy}`)}\n`,
    );
  }
  writeText(world.stderr, `wrote ${plainText(page)}${part}\n`);
}

type ObjectReader = Pick<RemoteFiles, 'read'>;

/** Reads objects by their mounted paths. A page shows too few of them to list their folders. */
function objectReader({ s3 }: World): ObjectReader {
  const buckets = new Map<string, RemoteFiles>();
  return {
    async read(sample, options) {
      const [, root = '', key = ''] = /^(\w+:\/\/[^/]+)\/(.*)$/s.exec(mountedAddress(sample.path)) ?? [];
      const bucket = buckets.get(root) ?? filesOf(bucketRoot(root, '--page', s3), false);
      buckets.set(root, bucket);
      return bucket.read({ ...sample, path: key }, options);
    },
  };
}

async function thumbnailOf(entry: LocatedEntry, { about }: NamedSet, objects: ObjectReader): Promise<Thumbnail> {
  const { text, offset, bytes, start, end } = entry;
  const file = entry.file ?? '';
  const remote = isMountedPath(file) ? objects : undefined;
  const timeRange = typeof start === 'number' ? { start, ...(typeof end === 'number' && { end }) } : undefined;
  const piece = typeof offset === 'number' ? { offset, bytes: bytes ?? 0 } : undefined;
  if (about.samples !== 'text') {
    const [thumbnail] = await makeThumbnails([{ path: file, piece, timeRange }], {
      remote,
      root: '/',
      modality: modalityOfSet(about),
    });
    return thumbnail as Thumbnail;
  }
  const fileText = (): Promise<string> =>
    (remote?.read({ path: file, ...piece }, { isPreview: true }) ?? sampleBytes({ file, piece }))
      .then((read) => readText(read))
      .catch(() => '(its file can no longer be read)');
  const characters = [...(text ?? (await fileText())).slice(0, 2 * quotedCharactersMax + 2)];
  const rest = characters.length > quotedCharactersMax ? '…' : '';
  return { kind: 'quoted', text: characters.slice(0, quotedCharactersMax).join('') + rest };
}

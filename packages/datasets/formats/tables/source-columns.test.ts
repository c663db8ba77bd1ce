import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import type { SampleListing } from '../../sample-list.ts';
import type { TableColumns } from './column-names.ts';
import type { TableReadOptions } from './list-rows.ts';
import { readSampleTable } from './sample-table.ts';
import { withSources } from './source-columns.ts';

const actions = ['run', 'jump', 'stand', 'turn'];

/** A table of 160 clips of four actions, with a further column; of files in order, or in that of their actions. */
async function listWith(
  columns: Readonly<Record<string, (i: number) => string | number>>,
  { isByAction = false, ...wishes }: { readonly isByAction?: boolean } & Pick<TableReadOptions, 'labels'> = {},
): Promise<SampleListing> {
  const endings: (() => Promise<void>)[] = [];
  const folder = await temporaryFolder({ after: (ending: () => Promise<void>) => void endings.push(ending) });
  const order = Array.from({ length: 160 }, (_, i) => (isByAction ? (i % 40) * 4 + Math.floor(i / 40) : i));
  const rows = order.map((i) => [
    `${i}.mp4`,
    wishes.labels === 'numbers' ? i % 4 : actions[i % 4],
    ...Object.values(columns).map((value) => value(i)),
  ]);
  const lines = [['file', 'action', ...Object.keys(columns)], ...rows].map((row) => row.join(';'));
  await writeFiles(folder, { 'films.csv': lines.join('\n') });
  const list = await readSampleTable(path.join(folder, 'films.csv'), 'spec.data.source', {
    of: clipModality,
    ...wishes,
  });
  for (const ending of endings) await ending();
  return list;
}

/** Element `i` of a scrambled order of `count`. */
const mixed = (i: number, count: number): number => (i * 7919 + (i >> 2) * 104729) % count;
const film = (i: number): string => `R${Math.floor(i / 3.5)}`;

const found: readonly (readonly [what: string, ...list: Parameters<typeof listWith>])[] = [
  ['recording ids', { recording: film }],
  ['recording ids under an unknown column name', { Durchgang: film }],
  ['recording ids in a table sorted by class', { Aufnahme: film }, { isByAction: true }],
  ['numeric recording ids', { Halbzeit: (i) => Math.floor(i / 8) }],
  ['few athletes', { athlete: (i) => `A${mixed(i, 4)}` }],
  ['five consecutive blocks of rows', { Teil: (i) => Math.floor(i / 32) }],
  ['source video names with some empty cells', { Vorlage: (i) => (i % 9 ? `${mixed(i, 7)}.MP4` : '') }],
  ['athletes with one regression target each', { athlete: (i) => `A${i % 4}` }, { labels: 'numbers' }],
  ['dates', { date: (i) => `2026-03-${10 + Math.floor(i / 20)}` }],
  ['numeric recording ids, many with a single clip', { Halbzeit: (i) => (i < 80 ? i >> 1 : i) }],
  ['five locations per class', { Ort: (i) => `O${i % 20}` }],
  ['three athletes for each class', { athlete: (i) => `A${i % 12}` }],
];
for (const [what, columns, how] of found) {
  test(`a group column is inferred from ${what}`, async () => {
    const { samples } = await listWith(columns, how);
    assert.equal(samples.groupColumn, Object.keys(columns)[0]);
  });
}

const others: typeof found = [
  ['a column that mirrors the class', { Nummer: (i) => `no. ${i % 4}` }],
  [
    'a column that mirrors the class except in one row',
    { Nummer: (i) => `no. ${i === 60 ? 9 : i % 4}` },
    { isByAction: true },
  ],
  ['a subclass column', { detail: (i) => `${actions[i % 4]} ${(i >> 2) % 3}` }],
  ['a superclass column', { recording: (i) => (i % 4 < 2 ? 'fast' : 'slow') }],
  ['a number for each file', { nr: (i) => i }],
  ['a numeric measurement', { frames: (i) => 40 + mixed(i, 30) }],
  ['an attribute with few values', { foot: (i) => (mixed(i, 2) ? 'left' : 'right') }],
  ['remarks', { remark: (i) => (i % 17 === 0 ? 'blurred' : '') }],
  ['a numeric measurement with empty cells', { Gewicht: (i) => (i % 9 ? `${mixed(i, 23)},5` : '') }],
  ['only four consecutive blocks of rows', { Teil: (i) => Math.floor(i / 40) }],
  ['values that few files share', { Notiz: (i) => `N${i < 38 ? i >> 1 : i}` }],
  ['an athlete for each file', { athlete: (i) => `A${i}` }],
  ['two athletes and empty cells', { athlete: (i) => ['A', 'B', ''][Math.floor(i / 54)] ?? '' }],
  ['an athlete for each class', { athlete: (i) => `A${i % 4}` }],
  ['a second label column', { rating: film }],
  ['one athlete per class in explicit classification', { athlete: (i) => `A${i % 4}` }, { labels: 'classes' }],
  ['a subclass column with one wrong row', { detail: (i) => `kind ${i === 60 ? 1 : i % 12}` }],
  ['a numeric measurement with many unique values', { frames: (i) => (i < 80 ? i % 40 : i) }],
];
for (const [what, columns, how] of others) {
  test(`no group column is inferred from ${what}`, async () => {
    const { samples, warnings } = await listWith(columns, how);
    assert.deepEqual([samples.groupColumn, warnings], [undefined, []]);
  });
}

test('a table with session and athlete columns is split by athlete if each athlete has several sessions', async () => {
  const inOrder = await listWith({ session: film, athlete: (i) => `A${Math.floor(i / 14)}` });
  assert.deepEqual([inOrder.samples.groupColumn, inOrder.warnings], ['athlete', []]);
  const crossing = await listWith({ match: (i) => `M${Math.floor(i / 14)}`, player: (i) => `P${mixed(i, 23)}` });
  assert.equal(crossing.samples.groupColumn, 'match');
  assert.deepEqual([crossing.samples.at(0)?.otherGroups, crossing.warnings], [{ player: 'P0' }, []]);
});

test('an unrecognized column that may identify people causes a warning about leakage between splits', async () => {
  const { samples, warnings } = await listWith({ Reiterin: (i) => `R${mixed(i, 7)}` });
  assert.equal(samples.groupColumn, undefined);
  assert.match(warnings.join(), /data\.split\.group: "Reiterin"/);
});

test('a column of source video file names is used for grouped splitting', async () => {
  const { samples } = await listWith({ Vorlage: (i) => `${mixed(i, 7)}.mp4` });
  assert.equal(samples.groupColumn, 'Vorlage');
});

test('a column of repeated values can be chosen as the group column even if its name is not recognized', async () => {
  const Ort = (i: number): string => `O${mixed(i, 23)}`;
  const split = (i: number): string => (i < 120 ? 'train' : 'test');
  for (const [columns, expected] of [
    [{ Ort }, 'Ort'],
    [{ Ort, split }, undefined],
    [{ Ort, Durchgang: film }, 'Durchgang'],
  ] as const) {
    const { samples, warnings } = await listWith(columns);
    assert.deepEqual([samples.groupColumn, warnings], [expected, []]);
  }
  const times = await listWith({ begin: (i) => i >> 3, end_frame: (i) => i >> 3 });
  assert.equal(times.samples.groupColumn, undefined);
});

test('one column is chosen for grouped splitting if a table has two candidates, such as session and athlete', async () => {
  const every = (count: number) => (i: number) => `T${Math.floor(i / count)}`;
  const player = (i: number): string => `P${mixed(i, 23)}`;
  for (const [columns, expected] of [
    [{ Teil: every(14), Durchgang: film }, 'Durchgang'],
    [{ player, Teil: every(14) }, 'Teil'],
    [{ Teil: every(32), player }, 'player'],
    [{ session: film, athlete: every(42) }, 'session'],
    [{ session: film, athlete: every(16) }, 'session'],
  ] as const)
    assert.equal((await listWith(columns)).samples.groupColumn, expected, Object.keys(columns).join());
});

/** Whether a column is taken for groups whose value changes with every fourth of 24 rows. `ofFile`: rows of one file. */
function isGroup(name: string, changes: Partial<TableColumns>, ofFile = 1): boolean {
  const rows = Array.from({ length: 24 }, (_, i) => ({
    values: [`${Math.floor(i / ofFile)}.mp4`, `S${i >> 2}`],
    line: i + 2,
  }));
  const columns = { path: 0, label: undefined, hasInlineSamples: false, warnings: [], ...changes };
  return (
    withSources(columns, { header: ['path', name], rows }, { of: clipModality, hasClasses: false }).likelyGroup === 1
  );
}

test('in a text table, group columns are detected only by well-known names such as patient or speaker', () => {
  const things =
    'patient subject person participant speaker session recording match game athlete player movie film'.split(' ');
  const known = [
    ...things,
    ...things.map((thing) => `${thing}_id`),
    'video_id',
    'youtube_id',
    'YTID',
    'source_video',
    'original_video',
  ];
  assert.deepEqual(
    [...known, 'Durchgang'].filter((name) => isGroup(name, { hasInlineSamples: true })),
    known,
  );
});

test('a session column is not used for grouped splitting if each session is a single video file', () => {
  const timeRange = { start: 2, end: 3, isCertain: true };
  assert.deepEqual(
    [2, 4].map((ofFile) => isGroup('session', { timeRange }, ofFile)),
    [true, false],
  );
});

test('scattered numbers are groups if their column is named like a person or an identifier', async () => {
  for (const name of ['signer', 'Performer No', 'dancer_id', 'cowID', 'width']) {
    const { samples } = await listWith({ [name]: (i) => (i >> 2) % 10 });
    assert.equal(samples.groupColumn, name === 'width' ? undefined : name);
  }
});

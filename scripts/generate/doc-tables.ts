// Fills in the generated tables of the docs, between `<!-- generated: NAME -->` and `<!-- end -->`, so that they always
// match the code and the benchmark results.

import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { errorCatalogue } from '@thaw/common/errors/catalogue.ts';
import { failureRules } from '@thaw/common/failures/policy.ts';
import { hangTimeout, timeLimits } from '@thaw/common/failures/time-limits.ts';
import { allRules } from '@thaw/plan/rule-list.ts';
import { benchmarkTables } from './benchmarks/benchmark-tables.ts';
import { headlineTable } from './benchmarks/headline-table.ts';
import { exampleIndex } from './example-index.ts';
import { tableOf } from './markdown-table.ts';
import { modelTable } from './model-table.ts';
import { outputLists } from './output-reference.ts';
import { sweepFields } from './schemas/sweep-fields.ts';

const marked = /<!-- generated: (.+?) -->\n[\s\S]*?<!-- end -->/g;
const benchmarkPage = 'docs/benchmarks.md';

/** Returns the path and updated text of each page that has generated tables. */
export async function docTables(root: string): Promise<[string, string][]> {
  const docs = (await readdir(path.join(root, 'docs'), { recursive: true }))
    .filter((name) => name.endsWith('.md'))
    .sort();
  const names = ['README.md', ...docs.map((name) => `docs/${name}`)];
  const pages = await Promise.all(names.map((name) => readFile(path.join(root, name), 'utf8')));
  const tables = new Map<string, string>([
    ['error codes', errorList()],
    ['failure policy', policyTable()],
    ['time limits', timeLimitTable()],
    ['fields of a sweep', sweepFields().join('')],
    ['default rules', ruleList()],
    ['networks', modelTable()],
    ['examples', await exampleIndex(root)],
    ...outputLists(root),
    ['headline benchmarks', await headlineTable(root)],
    ...(await benchmarkTables(root)),
  ]);
  return names.flatMap((name, i): [string, string][] => {
    const page = pages[i] as string;
    return page.includes('<!-- generated: ') ? [[name, fillTables(name, page, tables)]] : [];
  });
}

function ruleList(): string {
  const items = allRules.map(({ name, when, sets, why, yieldsTo = [] }) => {
    const fields = yieldsTo.map((field) => `\`${field}\``);
    const condition = fields.length > 0 ? `${when}; not with ${fields.join(', ')}` : when;
    return `- **\`${name}\`** (${condition}): ${sets}. *${why}*\n`;
  });
  return items.join('');
}

/** Throws for a marker without a table, a missing value, and a table without a marker on the benchmark page. */
export function fillTables(name: string, page: string, tables: ReadonlyMap<string, string>): string {
  const [row] = /^ *\|.*/m.exec(page.replace(marked, '')) ?? [];
  if (row && name === benchmarkPage) throw new Error(`${name} has a hand-written table (see bench/README.md): ${row}`);
  return page.replace(marked, (_block, table: string) => {
    const text = tables.get(table);
    if (text === undefined) throw new Error(`${name} has a marker for the unknown table "${table}"`);
    const [missing] = /^.*\| (NaN|undefined)\b.*/m.exec(text) ?? [];
    if (missing) throw new Error(`${name}: the table "${table}" lacks a value; run its benchmark again: ${missing}`);
    return `<!-- generated: ${table} -->\n\n${text}\n<!-- end -->`;
  });
}

function timeLimitTable(): string {
  const rows = timeLimits.map(({ wait, seconds, grows, verdict }) => {
    const longer = grows ? `, or ${hangTimeout.slowestTimes} times the slowest so far if that is longer` : '';
    return [wait, `${seconds / 60} min${longer}`, verdict];
  });
  return tableOf(['wait', 'limit', 'verdict'], rows);
}

function policyTable(): string {
  const rows = failureRules.map(({ codes, action, response, limit }) => [
    codes.map((code) => `\`${code}\``).join(', '),
    action,
    response,
    limit,
  ]);
  const others = [
    'any other',
    'fail',
    'The error would recur on every trainer.',
    'The trainer is in the trainer group, or training has not started.',
  ];
  return tableOf(['error', 'action', 'response', 'the job fails if'], [...rows, others]);
}

function errorList(): string {
  const items = Object.entries(errorCatalogue).map(
    ([code, { retryable, summary, remedy }]) => `- **\`${code}\`**${retryable ? ' (r)' : ''}: ${summary} ${remedy}\n`,
  );
  return items.join('');
}

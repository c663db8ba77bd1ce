// Fills in the generated tables of the docs, between `<!-- generated: NAME -->` and `<!-- end -->`, so that they always
// match the code and the benchmark results.

import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { errorCatalogue } from '@thaw/common/errors/catalogue.ts';
import { benchmarkTables, headlineTable } from './benchmark-tables.ts';
import { tableOf } from './markdown-table.ts';
import { modelTable } from './model-table.ts';
import { sweepFields } from './schemas/sweep-fields.ts';

const marked = /(<!-- generated: (.+?) -->\n)[\s\S]*?(<!-- end -->)/g;

/** Returns the path and updated text of each page that has generated tables. */
export async function docTables(root: string): Promise<[string, string][]> {
  const docs = (await readdir(path.join(root, 'docs'))).filter((name) => name.endsWith('.md')).sort();
  const names = ['README.md', ...docs.map((name) => `docs/${name}`)];
  const pages = await Promise.all(names.map((name) => readFile(path.join(root, name), 'utf8')));
  const tables: ReadonlyMap<string, string> = new Map([
    ['error codes', errorTable()],
    ['fields of a sweep', tableOf(['field', 'default', 'meaning'], sweepFields())],
    ['networks', modelTable()],
    ['headline benchmarks', await headlineTable(root)],
    ...(await benchmarkTables(root)),
  ]);
  return names.flatMap((name, i) => {
    const page = pages[i] as string;
    const filled = page.replace(marked, (_, begin: string, table: string, end: string) => {
      const text = tables.get(table);
      if (text === undefined) throw new Error(`${name} has a marker for the unknown table "${table}"`);
      return `${begin}\n${text}\n${end}`;
    });
    return page.includes('<!-- generated: ') ? [[name, filled] as [string, string]] : [];
  });
}

function errorTable(): string {
  const rows = Object.entries(errorCatalogue).map(([code, { retryable, summary, remedy }]) => {
    return [`\`${code}\`${retryable ? ' (r)' : ''}`, summary, remedy];
  });
  return tableOf(['code', 'meaning', 'what to do'], rows);
}

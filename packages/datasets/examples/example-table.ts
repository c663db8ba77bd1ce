// Generates an example dataset whose source is one CSV or JSONL file.

import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { ensureExample } from '@thaw/fetching/packages/ensure-example.ts';

/** Returns CSV lines or JSON records, after writing any other files into the folder `work`. */
type MakeRows = (work: string) => Promise<readonly (string | object)[]>;

/** Returns the path of `table`, given as FOLDER/FILE, and generates the folder unless it is cached. */
export async function exampleTable(table: string, cacheDirectory: string, makeRows: MakeRows): Promise<string> {
  const { dir, base } = path.parse(table);
  const folder = await ensureExample(dir, cacheDirectory, async (work) => {
    const lines = (await makeRows(work)).map((row) => `${typeof row === 'string' ? row : JSON.stringify(row)}\n`);
    await writeFile(path.join(work, base), lines.join(''));
  });
  return path.join(folder, base);
}

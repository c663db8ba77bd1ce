// Reads the result files behind the manual's figures, and describes where their results come from.

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { plural } from '@thaw/common/text/number-text.ts';
import type { ResultFile } from '../../../bench/harness/result-file.ts';
import { rowsByGroup } from './cells.ts';

/** Throws if the file is missing or has no results. */
export async function storedResults<Result extends object = never>(
  root: string,
  name: string,
): Promise<ResultFile<Result>> {
  const location = path.join(root, 'bench', 'results', `${name}.json`);
  const text = existsSync(location) ? (await readFile(location, 'utf8')).trim() : '';
  const file: ResultFile<Result> | undefined = text ? JSON.parse(text) : undefined;
  if (!file?.results?.length) throw new Error(`${location}: found no results; run its benchmark (bench/README.md)`);
  return file;
}

/** The commands that reproduce the files, grouped by machine. */
export function sourcesText(files: readonly ResultFile[]): string {
  const command = ({ benchmark, options }: ResultFile): string =>
    `\`${['npm run bench --', benchmark, ...Object.entries(options).map(optionText)].join(' ')}\``;
  const origins = rowsByGroup(files, originText, (origin, all) => [all.map(command).join(', '), origin]);
  return `${origins.map((words) => words.join(' on ')).join('; ')}\n`;
}

function originText({ machine, results }: ResultFile): string {
  const machines = results.map((result) => result.measuredOn ?? machine);
  const counts = [...new Set(machines.map(({ cores }) => cores))].sort((a, b) => a - b);
  const cpus = new Set(machines.map(({ cpu }) => cpu.replace(/\(R\)| Processor| @.*/g, '')));
  const cores = [...counts.slice(0, -1), plural(Math.max(...counts), 'core')].join(' or ');
  return `${cores} (${[...cpus].sort().join(' or ')})`;
}

function optionText([name, value]: [string, unknown]): string {
  const text = Array.isArray(value) ? value.join(',') : String(value);
  return `--${name} ${text.includes(' ') ? `'${text}'` : text}`;
}

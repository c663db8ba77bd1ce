// Reads the result files behind the manual's figures, and describes where their results come from.

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { plural } from '@thaw/common/text/number-text.ts';
import type { ResultFile } from '../../../bench/harness/result-file.ts';
import { rowsByGroup } from './cells.ts';

/** Returns the file with a version in each result. Throws if it is missing or has no results. */
export async function storedResults<Result extends object = never>(
  root: string,
  name: string,
): Promise<ResultFile<Result>> {
  const location = path.join(root, 'bench', 'results', `${name}.json`);
  const text = existsSync(location) ? (await readFile(location, 'utf8')).trim() : '';
  const file: ResultFile<Result> | undefined = text ? JSON.parse(text) : undefined;
  if (!file?.results?.length) throw new Error(`${location}: found no results; run its benchmark (bench/README.md)`);
  return { ...file, results: file.results.map((result) => ({ ...result, version: result.version ?? file.version })) };
}

/** Lists the versions of Thaw that measured stored results. The earliest results record none. */
export function versionsOf(...results: readonly (object | undefined)[]): string {
  const versions = results
    .filter((result) => result !== undefined)
    .map((result) => ('version' in result && result.version) || '≤ 0.3.0');
  return [...new Set(versions)].sort().join(', ');
}

/** The commands that reproduce the files, grouped by version and machine. */
export function sourcesText(files: readonly ResultFile[]): string {
  const command = ({ benchmark, options }: ResultFile): string =>
    `\`${['npm run bench --', benchmark, ...Object.entries(options).map(optionText)].join(' ')}\``;
  const origins = rowsByGroup(files, originText, (origin, all) => [...all.map(command), origin]);
  return `${origins.map((words) => words.join(', ')).join('; ')}\n`;
}

function originText({ machine, results }: ResultFile): string {
  const machines = results
    .map((result) => result.measuredOn ?? machine)
    .map(({ cores, cpu }) => `${plural(cores, 'core')} (${cpu.replace(/\(R\)| Processor/g, '')})`);
  return `Thaw ${versionsOf(...results)} on ${[...new Set(machines)].join(' and ')}`;
}

function optionText([name, value]: [string, unknown]): string {
  const text = Array.isArray(value) ? value.join(',') : String(value);
  return `--${name} ${text.includes(' ') ? `'${text}'` : text}`;
}

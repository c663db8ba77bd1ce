// Parses the arguments of `npm run bench`, and formats its help.

import { parseArgs } from 'node:util';
import { nearest } from '@thaw/common/text/nearest.ts';
import { benchmarks, catalog, type Entry } from './catalog.ts';
import { type BenchmarkOptions, optionsSchema, UsageError } from './harness/benchmark.ts';

type Command =
  | { readonly help: string }
  | { readonly name: string; readonly entry: Entry; readonly options: BenchmarkOptions };

/** Throws a UsageError for an unknown benchmark, an option that it does not take, or a malformed value. */
export function parseCommand(args: readonly string[]): Command {
  const types = Object.fromEntries(Object.keys(optionsSchema.shape).map((key) => [key, { type: 'string' } as const]));
  const { values, positionals } = parseArgs({ args: [...args], options: types, strict: false });
  const [name, extra] = positionals;
  if (name === undefined) return { help: listing() };
  const entry = benchmarks.get(name);
  if (!entry) {
    const [near] = nearest(name, [...benchmarks.keys()]);
    const hint = near === undefined ? '' : `; did you mean ${near}?`;
    throw new UsageError(`unknown benchmark "${name}"${hint}\n\`npm run bench\` lists all benchmarks.`);
  }
  const help = usage(name, entry);
  if (values.help || values.h) return { help };

  const misuse = (problem: string) => new UsageError(`${problem}\n\n${help}`);
  const flags = Object.keys(entry.options ?? {}).map((key) => `--${key}`);
  for (const [key, value] of Object.entries(values)) {
    const flag = `--${key}`;
    if (!flags.includes(flag)) throw misuse(`${name} has no option ${flag}`);
    if (typeof value !== 'string' || value.startsWith('--')) throw misuse(`${flag} needs a value`);
  }
  if (extra !== undefined) throw misuse(`unexpected argument "${extra}"`);
  const parsed = optionsSchema.safeParse(values);
  if (parsed.success) return { name, entry, options: parsed.data };
  throw misuse(parsed.error.issues.map(({ path, message }) => `--${String(path[0])}: ${message}`).join('\n'));
}

function listing(): string {
  const width = Math.max(...Array.from(benchmarks.keys(), ({ length }) => length));
  const groups = Object.entries(catalog).flatMap(([subject, group]) => [
    '',
    subject,
    ...Object.entries(group).map(([name, { summary }]) => `  ${name.padEnd(width)}  ${summary}`),
  ]);
  return ['Usage: npm run bench -- NAME [options]', '       npm run bench -- NAME --help', ...groups].join('\n');
}

function usage(name: string, { summary, note, options }: Entry): string {
  const lines = [`Usage: npm run bench -- ${name}${options ? ' [options]' : ''}`, '', `${summary}.`];
  if (note) lines.push(note);
  if (options) lines.push('', 'Options and their defaults:');
  for (const [key, text] of Object.entries(options ?? {})) lines.push(`  --${key} ${text}`);
  return lines.join('\n');
}

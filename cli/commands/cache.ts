// The commands `thaw cache ls` and `thaw cache gc`, which list cache entries and remove the least recently used ones.

import { systemClock } from '@thaw/common/system/clock.ts';
import { byteQuantityPattern, bytesOfQuantity } from '@thaw/common/text/byte-quantity.ts';
import { bytesText, plural } from '@thaw/common/text/number-text.ts';
import { stageBytesDefault, stageMillisecondsMax } from '@thaw/coordinator/adapters/stage-cache/stage-cache.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command, InvalidArgumentError, Option } from 'commander';
import { type CacheEntry, installedFolders, ownedEntries, readCache, toRemove } from '../cache/cache-contents.ts';

export function cacheCommand(world: World): Command {
  const command = new Command('cache').description('list or clean up the local cache');
  command.addCommand(
    new Command('ls')
      .description('list cache entries by kind, most recently used first')
      .option('--json', 'print JSON', false)
      .action((options: { readonly json: boolean }) => list(world, options)),
  );
  command.addCommand(
    new Command('gc')
      .description(
        'remove the least recently used cache entries, except TensorFlow, nats-server, ffmpeg and example downloads',
      )
      .addOption(
        new Option('--max-age <age>', 'remove entries unused for longer than this: 90m, 12h, 30d')
          .argParser(parseAge)
          .default(stageMillisecondsMax, '30d'),
      )
      .addOption(
        new Option('--max-bytes <bytes>', 'then remove the oldest entries until the rest fit in this size: 500Mi, 20Gi')
          .argParser(byteCount)
          .default(2 * stageBytesDefault, '20Gi'),
      )
      .option(
        '--all',
        'remove everything; TensorFlow, nats-server, ffmpeg and examples are downloaded again when needed',
        false,
      )
      .option('--dry-run', 'list the entries without removing them', false)
      .option('--json', 'print JSON', false)
      .action((options: GcOptions) => collect(world, options)),
  );
  return command;
}

async function list(world: World, { json }: { readonly json: boolean }): Promise<void> {
  const { entries } = await readCache(world.cacheDirectory, systemClock.wall());
  const folder = world.cacheDirectory;
  const total = sumOf(entries);
  if (json) return writeJson(world, { folder, bytes: total, entries: entries.map(entryJson) });
  const kinds = [...new Set(entries.map(({ kind }) => kind))];
  const lines = kinds.flatMap((kind) => {
    const kindEntries = entries.filter((entry) => entry.kind === kind);
    const note = kindEntries.some(({ isRemovable }) => isRemovable) ? '' : retentionNote(kind);
    return [`${kind}: ${bytesText(sumOf(kindEntries))}${note}`, ...kindEntries.map(entryLine)];
  });
  writeText(world.stdout, `${[...lines, `${bytesText(total)} in ${folder}`].join('\n')}\n`);
}

function retentionNote(kind: string): string {
  return installedFolders.has(kind) ? ', removed only by gc --all' : ', not removed by gc';
}

interface GcOptions {
  readonly maxAge: number;
  readonly maxBytes: number;
  readonly all: boolean;
  readonly dryRun: boolean;
  readonly json: boolean;
}

async function collect(world: World, { maxAge, maxBytes, all, dryRun, json }: GcOptions): Promise<void> {
  const now = systemClock.wall();
  const contents = await readCache(world.cacheDirectory, now);
  const limits = { millisecondsMax: maxAge, bytesMax: maxBytes, now };
  const evicted = all ? ownedEntries(contents) : toRemove(contents, limits);
  if (!dryRun) await contents.remove(evicted);
  const bytes = sumOf(evicted);
  if (json) return writeJson(world, { dryRun, bytes, removed: evicted.map(entryJson) });
  const done = `${dryRun ? 'would remove' : 'removed'} ${plural(evicted.length, 'item')}, ${bytesText(bytes)}`;
  writeText(world.stdout, `${[...evicted.map(entryLine), done].join('\n')}\n`);
}

function sumOf(entries: readonly CacheEntry[]): number {
  return entries.reduce((sum, { bytes }) => sum + bytes, 0);
}

function entryLine({ name, bytes, usedAt }: CacheEntry): string {
  const age = ageText(systemClock.wall() - usedAt);
  return `  ${bytesText(bytes).padStart(9)}  ${age.padStart(7)} ago  ${name}`;
}

/** Converts an entry for JSON output, with `usedAt` in ISO 8601. */
function entryJson({ kind, name, bytes, usedAt, isRemovable }: CacheEntry) {
  return { kind, name, bytes, usedAt: new Date(usedAt).toISOString(), isRemovable };
}

function writeJson({ stdout }: World, value: unknown): void {
  writeText(stdout, `${JSON.stringify(value, null, 2)}\n`);
}

const ages = { m: 60_000, h: 3_600_000, d: 86_400_000 } as const;

/** Parses an age, such as 30d, 12h or 90m, into milliseconds. */
export function parseAge(text: string): number {
  const [, number, unit] = /^(\d{1,6})([mhd])$/.exec(text) ?? [];
  if (unit !== undefined) return Number(number) * ages[unit as keyof typeof ages];
  throw new InvalidArgumentError(`found "${text}"; expected an integer number of minutes, hours or days, such as 30d`);
}

export function byteCount(text: string): number {
  if (byteQuantityPattern.test(text)) return bytesOfQuantity(text);
  throw new InvalidArgumentError(`found "${text}"; expected bytes, such as 20Gi, 500Mi or 1000`);
}

/** Formats an age in the largest unit that fits: `3 d`. */
export function ageText(milliseconds: number): string {
  const { m, h, d } = ages;
  const [unit, size] = milliseconds >= d ? ['d', d] : milliseconds >= h ? ['h', h] : ['min', m];
  return `${Math.max(0, Math.floor(milliseconds / Number(size)))} ${unit}`;
}

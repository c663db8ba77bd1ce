// Options, argument parsers and job file loading shared by several commands.

import { readFile } from 'node:fs/promises';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { requireText } from '@thaw/common/text/decode-text.ts';
import { epochsField } from '@thaw/job/set-fields.ts';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { suggestSimilarFile } from './similar-file.ts';

/** Parses a positive integer. */
export function positiveInteger(text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw new InvalidArgumentError(`found "${text}"; expected a positive integer`);
}

/** Parses a link speed, such as 10Gbit, 2.5Gbit/s or 100Mbps, into bits per second. */
export function linkSpeed(text: string): number {
  const [, amount, prefix = ''] = /^(\d{1,6}(?:\.\d{1,3})?) ?([MGmg])(?:bit(?:\/s)?|bps)$/.exec(text) ?? [];
  if (Number(amount) > 0) return Math.round(Number(amount) * (prefix.toUpperCase() === 'G' ? 1e9 : 1e6));
  throw new InvalidArgumentError(`found "${text}"; expected bits per second, such as 100Mbit or 10Gbit`);
}

/** Parses a score from 0 to 1. */
export function scoreNumber(text: string): number {
  if (/^(0?\.\d{1,9}|0|1(\.0*)?)$/.test(text)) return Number(text);
  throw new InvalidArgumentError(`found "${text}"; expected a number from 0 to 1`);
}

/** Converts an argument to a source URI. A string without a scheme is a path. */
export function asSource(text: string): string {
  return /^[a-z][a-z0-9]+:/.test(text) ? text : `file:${text}`;
}

export interface FieldOptions {
  /** The `FIELD=VALUE` arguments of --set. */
  readonly set: readonly string[];
  readonly epochs?: number;
  readonly gpus?: number;
}

/** Adds the options that override fields of the job file. */
export function addFieldOptions(command: Command): Command {
  return command
    .addOption(setOption())
    .option('--epochs <n>', "maximum epochs per stage, or of a video job's LoRA stage", positiveInteger)
    .addOption(gpusOption());
}

export function gpusOption(): Option {
  return new Option('--gpus <n>', 'GPUs per trainer: 1, or 0 to train on the CPU').argParser((text) => {
    if (text === '0' || text === '1') return Number(text);
    const count = /^\d+$/.test(text) ? text : 'N';
    const remedy = `to train on ${count} GPUs, use --gpus 1 --trainers ${count}`;
    throw new InvalidArgumentError(`found "${text}"; expected 0 or 1, because a trainer uses one GPU; ${remedy}`);
  });
}

export function setOption(): Option {
  return new Option('--set <field=value>', 'override a job field under spec, e.g. train.seed=2')
    .argParser(appendValue)
    .default([]);
}

function appendValue(text: string, before: readonly string[]): readonly string[] {
  return [...before, text];
}

export function fieldOverrides({ set, epochs, gpus }: FieldOptions): readonly string[] {
  return [
    ...set,
    ...(epochs === undefined ? [] : [`${epochsField}=${epochs}`]),
    ...(gpus === undefined ? [] : [`trainers.gpus=${gpus}`]),
  ];
}

/** Reads the job file. Throws SourceNotFound or JobInvalid. */
export async function readJobText(file: string): Promise<string> {
  const bytes = await readFile(file).catch(async (cause: NodeJS.ErrnoException) => {
    const found = { ENOENT: 'no such file', EISDIR: 'found a folder' }[cause.code ?? ''] ?? cause.message;
    const remedy = cause.code === 'EISDIR' ? ': `thaw init FOLDER` creates one' : await suggestSimilarFile(file);
    throw new ThawError('SourceNotFound', `${file}: ${found}; expected a job file (YAML)${remedy}`, { cause });
  });
  return requireText(bytes, { file, code: 'JobInvalid', expected: 'a job file (YAML)' });
}

const addressForm = /^(\[[0-9a-f:.]+\]|[^:[\]/@\s]+)(?::(\d{1,5}))?$/i;
const portsEnd = 65_536;

/** Parses an address to connect to, host:port. */
export function connectAddress(text: string): string {
  const [, host = '', port = '0'] = addressForm.exec(text) ?? [];
  if (host !== '' && Number(port) > 0 && Number(port) < portsEnd) return text;
  throw new InvalidArgumentError(`found "${text}"; expected HOST:PORT or [IPv6]:PORT`);
}

/** Parses an address to listen on, host[:port]. The port defaults to 0. */
export function listenAddress(text: string): string {
  const [, host = '', port = '0'] = addressForm.exec(text) ?? [];
  if (host !== '' && Number(port) < portsEnd) return `${host}:${port}`;
  throw new InvalidArgumentError(
    `found "${text}"; expected an address of this machine: HOST, HOST:PORT or [IPv6]:PORT`,
  );
}

/** Appends a CORS origin, normalized like a browser's Origin header: no default port and no path. */
export function origins(text: string, before: readonly string[]): readonly string[] {
  if (text === '*' || text === 'null') return [...before, text];
  const url = URL.canParse(text) ? new URL(text) : null;
  const isBareOrigin = url !== null && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/`;
  if (isBareOrigin) return [...before, url.origin];
  // Browser extensions have their own URL schemes.
  if (/^[a-z-]+-extension:\/\/[\w-]+$/.test(text)) return [...before, text];
  const expected = 'https://example.com or http://localhost:3000, without a path; "null" for a page opened from disk';
  throw new InvalidArgumentError(`found "${text}"; expected an origin such as ${expected}; or "*" for all`);
}

/** Returns a parser for an integer option from `min` to `max`. */
export function integerBetween(min: number, max: number): (text: string) => number {
  return (text) => {
    if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
    throw new InvalidArgumentError(`found "${text}"; expected an integer from ${min} to ${max}`);
  };
}

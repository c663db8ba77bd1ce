// Reads option values and the job file for several commands, with messages of the usual form.

import { readFile } from 'node:fs/promises';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { epochsField } from '@thaw/common/job/set-fields.ts';
import { decodeText } from '@thaw/common/text/decode-text.ts';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { meantFile } from './similar-file.ts';

/** Reads a whole number from 1 on. */
export function wholeNumber(text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw new InvalidArgumentError(`found "${text}"; expected a whole number from 1`);
}

/** Reads a score from 0 to 1. */
export function scoreNumber(text: string): number {
  if (/^(0?\.\d{1,9}|0|1(\.0*)?)$/.test(text)) return Number(text);
  throw new InvalidArgumentError(`found "${text}"; expected a number from 0 to 1`);
}

/** A source as a job has it; text without a scheme is a path. */
export function asSource(text: string): string {
  return /^[a-z][a-z0-9]+:/.test(text) ? text : `file:${text}`;
}

export interface FieldOptions {
  readonly set: readonly string[];
  readonly epochs?: number;
  readonly gpus?: number;
}

/** Adds options that replace fields of the job file. */
export function addFieldOptions(command: Command): Command {
  return command
    .addOption(setOption())
    .option('--epochs <n>', 'most epochs, of the only stage or of each stage of a preset', wholeNumber)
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
  return new Option('--set <field=value>', 'a field of the job, below spec, in place of the file: train.seed=2')
    .argParser(collected)
    .default([]);
}

function collected(text: string, before: readonly string[]): readonly string[] {
  return [...before, text];
}

export function fieldsOf({ set, epochs, gpus }: FieldOptions): readonly string[] {
  return [
    ...set,
    ...(epochs === undefined ? [] : [`${epochsField}=${epochs}`]),
    ...(gpus === undefined ? [] : [`trainers.gpus=${gpus}`]),
  ];
}

/** Reads the job file. Throws SourceNotFound. */
export async function readJobText(file: string): Promise<string> {
  const bytes = await readFile(file).catch(async (cause: NodeJS.ErrnoException) => {
    const found = { ENOENT: 'there is no such file', EISDIR: 'that is a folder' }[cause.code ?? ''] ?? cause.message;
    const remedy = cause.code === 'EISDIR' ? ': `thaw init FOLDER` writes one' : await meantFile(file);
    throw new ThawError('SourceNotFound', `${file}: ${found}; expected a job file (YAML)${remedy}`, { cause });
  });
  const text = decodeText(bytes);
  if (typeof text === 'string') return text;
  const place = text.line === undefined ? file : `${file}:${text.line}`;
  const remedy = text.remedy === undefined ? '' : `; ${text.remedy}`;
  throw new ThawError(
    'JobInvalid',
    `${place}: found ${text.found}; expected a job file (YAML) saved as UTF-8${remedy}`,
  );
}

const addressForm = /^(\[[0-9a-f:.]+\]|[^:[\]/@\s]+)(?::(\d{1,5}))?$/i;
const portsEnd = 65_536;

/** Reads the address of another process, host:port. */
export function dialledAddress(text: string): string {
  const [, host = '', port = '0'] = addressForm.exec(text) ?? [];
  if (host !== '' && Number(port) > 0 && Number(port) < portsEnd) return text;
  throw new InvalidArgumentError(`found "${text}"; expected HOST:PORT or [IPv6]:PORT`);
}

/** Reads an address to listen on, host[:port]. Returns it with port 0 where none is given. */
export function listenAddress(text: string): string {
  const [, host = '', port = '0'] = addressForm.exec(text) ?? [];
  if (host !== '' && Number(port) < portsEnd) return `${host}:${port}`;
  throw new InvalidArgumentError(
    `found "${text}"; expected an address of this machine: HOST, HOST:PORT or [IPv6]:PORT`,
  );
}

/** Adds an origin to those before it, in the form in which a browser names it: without a default port or a path. */
export function origins(text: string, before: readonly string[]): readonly string[] {
  if (text === '*' || text === 'null') return [...before, text];
  const url = URL.canParse(text) ? new URL(text) : null;
  const isWhole = url !== null && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/`;
  if (isWhole) return [...before, url.origin];
  // A browser's extension has an address of its own kind.
  if (/^[a-z-]+-extension:\/\/[\w-]+$/.test(text)) return [...before, text];
  const expected = 'https://example.com or http://localhost:3000, without a path; "null" for a page opened from disk';
  throw new InvalidArgumentError(`found "${text}"; expected an origin, as ${expected}; or "*" for all`);
}

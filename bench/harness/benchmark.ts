// The interface of a benchmark, the selection of its cases, and its working folder.

import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { z } from 'zod';

const text = z.string().min(1, 'expected a value');
const amount = z
  .string()
  .refine((given) => given !== '' && Number(given) >= 0, 'expected a number of at least 0')
  .transform(Number);
const names = text.transform((given) => given.split(','));
const amounts = names.pipe(z.array(amount));

/** Parses the options of all benchmarks. catalog.ts describes those that each benchmark takes. */
export const optionsSchema = z
  .object({
    images: amount,
    sizes: amounts.readonly(),
    networks: names.readonly(),
    epochs: amount,
    steps: amount,
    workers: amount,
    members: amounts.readonly(),
    megabytes: amounts.readonly(),
    seconds: amount,
    passes: amount,
    megabits: amount,
    datasets: names.readonly(),
    methods: names.readonly(),
    cases: names.readonly(),
    engine: z.enum(['tensorflow', 'wasm'], 'expected tensorflow or wasm'),
    folder: text,
    python: text,
  })
  .partial();

export type BenchmarkOptions = Readonly<z.output<typeof optionsSchema>>;

export type Print = (line: string) => void;

/** Prints its progress, and returns the records of its result file. */
export type Benchmark = (options: BenchmarkOptions, print: Print) => Promise<readonly object[]>;

/** The command line is wrong. Only the message is shown. */
export class UsageError extends Error {}

/** Selects cases by name, or all of them if `wanted` is undefined. */
export function namedCases<Case>(
  cases: Readonly<Record<string, Case>>,
  wanted: readonly string[] = Object.keys(cases),
): [string, Case][] {
  const unknown = wanted.find((name) => !Object.hasOwn(cases, name));
  if (unknown === undefined) return Object.entries(cases).filter(([name]) => wanted.includes(name));
  throw new UsageError(`no case for ${unknown}; expected some of: ${Object.keys(cases).join(', ')}`);
}

/** Selects the cases with a requested model and size. If none matches, throws and lists the available ones. */
export function chosenCases<Case extends { readonly network: string; readonly size: number }>(
  cases: readonly Case[],
  { networks, sizes }: BenchmarkOptions,
): readonly Case[] {
  const chosen = cases.filter(
    ({ network, size }) => (networks?.includes(network) ?? true) && (sizes?.includes(size) ?? true),
  );
  if (chosen.length > 0) return chosen;
  const found = [...(networks ?? []), ...(sizes ?? [])].join(', ');
  const known = cases.map(({ network, size }) => `${network} at ${size}`).join(', ');
  throw new UsageError(`no case for ${found}; expected some of: ${known}`);
}

/** Runs `work` in a temporary folder that is removed afterwards, or in `kept`, which stays. */
export async function inFolder<T>(work: (folder: string) => Promise<T>, kept?: string): Promise<T> {
  if (kept !== undefined) {
    await mkdir(kept, { recursive: true });
    return work(path.resolve(kept));
  }
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-bench-'));
  try {
    return await work(folder);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Makes the command fail at its end, so that a missed tolerance does not discard a long measurement. */
export function reportFailure(message: string): void {
  process.stderr.write(`FAILED: ${message}\n`);
  process.exitCode = 1;
}

// `npm run bench -- NAME [options]`: runs one benchmark and writes bench/results/NAME.json.

import path from 'node:path';
import { parseCommand } from './command-line.ts';
import { UsageError } from './harness/benchmark.ts';
import { currentOrigin, resultFile, writeResults } from './harness/result-file.ts';

const print = (line: string): void => void process.stdout.write(`${line}\n`);

try {
  await main(process.argv.slice(2));
} catch (thrown) {
  if (!(thrown instanceof UsageError)) throw thrown;
  process.stderr.write(`${thrown.message}\n`);
  process.exitCode = 2;
}

async function main(args: readonly string[]): Promise<void> {
  const command = parseCommand(args);
  if ('help' in command) return print(command.help);
  const { name, entry, options } = command;
  const run = await entry.load(options);
  const results = await run(options, print);
  if (entry.accumulates) return print(`written to ${path.relative(process.cwd(), resultFile(name))}`);
  const file = await writeResults(name + (entry.fileSuffix?.(options) ?? ''), {
    benchmark: name,
    ...currentOrigin(),
    // The docs show these options, so they must not contain a local path.
    options: { ...options, folder: options.folder && 'FOLDER' },
    results,
  });
  print(`written to ${path.relative(process.cwd(), file)}`);
}

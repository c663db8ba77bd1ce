// The command `thaw debug bundle JOB`, which writes one archive with all that a run says about itself, to be sent to
// people who help: status, job file, events, who trained when, logs, metrics, what the machine has. Secrets are taken
// out. It works for a run in any state.

import { createWriteStream } from 'node:fs';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { Command } from 'commander';
import yazl from 'yazl';
import { shownPath } from '../arguments/paths.ts';
import { bundleContents } from '../debug/bundle-contents.ts';
import { findRun, jobArgument } from '../job-control/running-job.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';

/** Characters of the archive's name; file systems allow 255 bytes. */
const nameCharactersMax = 200;

interface BundleOptions {
  readonly output?: string;
}

export function debugCommand(world: World): Command {
  const bundle = new Command('bundle')
    .description('pack what a run says about itself into a zip archive, without secrets')
    .argument(...jobArgument)
    .option('-o, --output <file>', 'the archive (default: NAME-debug.zip)')
    .action((job: string, options: BundleOptions) => writeBundle(world, job, options));
  return new Command('debug').description('what helps to find out why a run does what it does').addCommand(bundle);
}

async function writeBundle(world: World, job: string, { output }: BundleOptions): Promise<void> {
  const run = await findRun(world, job);
  const file = path.resolve(world.cwd, output ?? `${run.mark.name.slice(0, nameCharactersMax)}-debug.zip`);
  const { files, missing } = await bundleContents(world, run);
  const archive = new yazl.ZipFile();
  for (const [name, text] of files) archive.addBuffer(Buffer.from(text), name);
  archive.end();
  // Only the owner may read the file, and a file that is there already is never overwritten.
  const written = createWriteStream(file, { flags: 'wx', mode: 0o600 });
  await pipeline(archive.outputStream, written).catch((cause: NodeJS.ErrnoException) => {
    const why = cause.code === 'EEXIST' ? 'it is there already; expected a new file (-o)' : cause.message;
    throw new ThawError('StorageFailed', `cannot write ${shownPath(world, file)}: ${why}`, { cause });
  });
  writeText(world.stdout, `${shownPath(world, file)}: ${plural(files.size, 'file')}\n`);
  for (const { file: lacking, why } of missing) writeText(world.stderr, `without ${lacking}: ${why}\n`);
}

// The command `thaw debug bundle JOB`, which writes a support archive for a run in any state: status, job file, events,
// trainer membership history, logs, metrics and system information. Secrets are redacted.

import { createWriteStream } from 'node:fs';
import { lstat } from 'node:fs/promises';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { failStorage } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { makeFolder } from '@thaw/common/system/write-file.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { requireWritableFile } from '@thaw/terminal/command/local-paths.ts';
import { shownPath } from '@thaw/terminal/command/paths.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';
import yazl from 'yazl';
import { bundleContents } from '../debug/bundle-contents.ts';
import { findRun } from '../job-control/running-job.ts';

/** Maximum length of the job name in the archive's file name. File systems allow 255 bytes. */
const nameCharactersMax = 200;
const activity = 'writing the archive';

interface BundleOptions {
  readonly output?: string;
}

export function debugCommand(world: World): Command {
  const bundle = new Command('bundle')
    .description("write a run's status, logs, events and metrics to a zip archive, with secrets redacted")
    .argument('<job>', 'job file or output folder')
    .option('-o, --output <file>', 'archive to write (default: NAME-debug.zip)')
    .action((job: string, options: BundleOptions) => writeBundle(world, job, options));
  return new Command('debug').description('collect diagnostics for a run').addCommand(bundle);
}

async function writeBundle(world: World, job: string, { output }: BundleOptions): Promise<void> {
  const run = await findRun(world, job);
  const file = path.resolve(world.cwd, output ?? `${run.mark.name.slice(0, nameCharactersMax)}-debug.zip`);
  const failed = (why: string, cause?: Error) =>
    new ThawError('StorageFailed', `cannot write ${shownPath(world, file)}: ${why}`, { cause });
  if (await lstat(file).catch(() => null)) throw failed('the file already exists; choose another name with -o');
  await requireWritableFile(file, activity);
  await makeFolder(path.dirname(file)).catch(failStorage(file, activity));
  const { files, missing } = await bundleContents(world, run);
  const archive = new yazl.ZipFile();
  for (const [name, text] of files) archive.addBuffer(Buffer.from(text), name);
  archive.end();
  // Only the owner may read the archive, and an existing file is never overwritten.
  const written = createWriteStream(file, { flags: 'wx', mode: 0o600 });
  await pipeline(archive.outputStream, written).catch((cause: Error) => {
    throw failed(cause.message, cause);
  });
  writeText(world.stdout, `${shownPath(world, file)}: ${plural(files.size, 'file')}\n`);
  for (const { file: lacking, why } of missing) writeText(world.stderr, `skipped ${lacking}: ${why}\n`);
}

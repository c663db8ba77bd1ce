import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { it } from 'node:test';
import { folderWith } from '../../test/support/fixtures/temporary-folder.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { allCommands } from './all-commands.ts';

for (const [line, code] of [
  ['run job.yaml --out s3://bucket/model', 'NotSupported'],
  ['results job --out gs://bucket/model', 'NotSupported'],
  ['data check job.yaml --list s3://bucket/a.csv', 'NotSupported'],
  ['debug bundle job -o s3://bucket/a.zip', 'NotSupported'],
  ['certs s3://bucket/certs', 'NotSupported'],
  ['predict out a.png --draw s3://bucket/drawn', 'NotSupported'],
  ['label out a.png --to s3://bucket/labels', 'NotSupported'],
  ['embed out a.png --out ftp://bucket/a.npy', 'NotSupported'],
  ['nearest a.npy a.png --page file/a.html', 'StorageFailed'],
  ['runs compare a b -o .', 'StorageFailed'],
  ['predict out a.png --part 3/3', 'commander.invalidArgument'],
] as const) {
  it(`thaw ${line} is refused before any work`, async (context) => {
    const cwd = await folderWith(context, { file: '' });
    const program = allCommands(capturedWorld({ cwd, cacheDirectory: cwd }));
    await assert.rejects(program.parseAsync(line.split(' '), { from: 'user' }), { code });
    assert.deepEqual(await readdir(cwd), ['file']);
  });
}

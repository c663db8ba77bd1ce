import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { repositoryRoot } from './locations.mjs';

for (const [what, before, expected] of [
  ['makes Node ignore SIGHUP under nohup', "trap '' HUP;", 'heeds 1'],
  ['keeps the default SIGHUP behavior without nohup', '', 'heeds '],
] as const) {
  it(`the ./thaw launcher script ${what}`, async (context) => {
    const folder = await temporaryFolder(context);
    const node = '#!/bin/sh\n[ "$1" = --version ] && echo v20.19.0 || echo "heeds $THAW_NOHUP"\n';
    await writeFile(path.join(folder, 'node'), node, { mode: 0o755 });
    const env = { PATH: `${folder}:${process.env.PATH}` };
    const command = `${before} exec "$0"`;
    const said = execFileSync('/bin/sh', ['-c', command, path.join(repositoryRoot, 'thaw')], { env, encoding: 'utf8' });
    assert.equal(said, `${expected}\n`);
  });
}

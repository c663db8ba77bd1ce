// The real pip, with a folder in place of its registry.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { zipBytes } from '../../test/support/fixtures/zip-bytes.ts';
import { downloadWithPip } from './pip.mjs';

/**
 * Settings of pip that many developers have, so that nothing is installed outside of a virtual environment by mistake.
 */
const settings = { PIP_REQUIRE_VIRTUALENV: '1', PIP_NO_INDEX: '1' };

it('pip downloads a wheel for another Python version, without needing a virtual environment', {
  skip: hasPip() ? false : 'python3 with pip is missing',
}, async (context) => {
  const folder = await temporaryFolder(context);
  const about = 'Metadata-Version: 2.1\nName: decoder\nVersion: 1.0\nRequires-Python: ==3.12.*\n';
  const wheel = zipBytes([
    { name: 'decoder-1.0.dist-info/METADATA', content: about },
    { name: 'decoder-1.0.dist-info/WHEEL', content: 'Wheel-Version: 1.0\nTag: py3-none-any\n' },
    { name: 'decoder-1.0.dist-info/RECORD', content: '' },
  ]);
  await writeFile(path.join(folder, 'decoder-1.0-py3-none-any.whl'), wheel);
  const before = { ...process.env };
  Object.assign(process.env, settings, { PIP_FIND_LINKS: folder });
  context.after(() => {
    for (const name of Object.keys(process.env)) if (!(name in before)) delete process.env[name];
    Object.assign(process.env, before);
  });
  const sha256 = createHash('sha256').update(wheel).digest('hex');
  const file = await downloadWithPip({ name: 'decoder', version: '1.0', sha256 }, path.join(folder, 'download'));
  assert.deepEqual(await readFile(file), wheel);
});

function hasPip(): boolean {
  try {
    execFileSync('python3', ['-m', 'pip', '--version'], { stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
}

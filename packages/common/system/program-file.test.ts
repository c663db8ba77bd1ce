import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { appendFile } from 'node:fs/promises';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { compiledScript } from '../../../test/support/compiled-script.ts';
import { repositoryRoot } from '../../setup/locations.mjs';

const script = `import { programIdentity } from '@thaw/common/system/program-file.ts';
console.log(programIdentity(), programIdentity());`;

const node = async (...args: readonly string[]): Promise<string> =>
  (await promisify(execFile)(process.execPath, args, { cwd: repositoryRoot })).stdout;

test('a compiled program identifies its build by a hash of its code', async (context) => {
  const file = await compiledScript(context, script);
  const printed = await node(file);
  assert.match(printed, /^([0-9a-f]{64}) \1\n$/);
  assert.equal(await node(file), printed);
  await appendFile(file, ';');
  assert.notEqual(await node(file), printed);
});

test('a program that runs from source identifies its build by a UUID', async () => {
  assert.match(await node('--import=tsx', '--input-type=module', '--eval', script), /^([0-9a-f-]{36}) \1\n$/);
});

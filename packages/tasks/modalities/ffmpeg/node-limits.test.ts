import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { DecodingShell } from './decoding-shell.ts';
import { decodingLimits } from './decoding-shells.ts';

function failWith(context: TestContext, error: string, memoryBytes?: number) {
  return runDecoder(context, `echo '[error] ${error}' >&2; exit 1`, memoryBytes);
}

async function runDecoder(context: TestContext, script: string, memoryBytes = 2 ** 28) {
  const decoder = path.join(await temporaryFolder(context), 'ffmpeg');
  await writeFile(decoder, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const shell = await DecodingShell.start(decoder, { ...decodingLimits, memoryBytes });
  return shell.run([]).finally(() => shell.end());
}

for (const error of ['pthread_create() failed: Cannot allocate memory', 'Too many open files']) {
  test(`"${error}" is the fault of the machine, and not of the video`, (context) =>
    assert.rejects(failWith(context, error), (thrown) => !(thrown instanceof BadSample)));
}

test("a failed allocation is the video's fault only if the machine grants the decoder's memory limit", async (context) => {
  assert.equal((await failWith(context, 'Cannot allocate memory')).succeeded, false);
  await assert.rejects(failWith(context, 'Cannot allocate memory', 2 ** 52), { code: 'OutOfMemory' });
});

test("a killed decoder is the video's fault only if that recurs while an ordinary decoder would fit", async (context) => {
  const killed = 'kill -s KILL $$';
  assert.equal((await runDecoder(context, `[ -e tried ] || { touch tried; ${killed}; }`)).succeeded, true);
  await assert.rejects(runDecoder(context, killed), BadSample);
  await assert.rejects(runDecoder(context, killed, 2 ** 52), { code: 'OutOfMemory' });
});

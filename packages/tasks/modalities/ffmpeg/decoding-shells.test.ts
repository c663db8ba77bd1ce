import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DecodingShell } from './decoding-shell.ts';
import { DecodingShells, decodingLimits } from './decoding-shells.ts';

test('the ffmpeg worker pool keeps working after a task fails or a worker exits', async (context) => {
  const shells = new DecodingShells(decodingLimits, 1);
  const used: DecodingShell[] = [];
  context.after(() => used.at(-1)?.end());
  const use = (work: (shell: DecodingShell) => void = () => {}): Promise<number> =>
    shells.use(async (shell) => {
      if (!used.includes(shell)) used.push(shell);
      work(shell);
      return used.indexOf(shell);
    });
  const failed = use(() => assert.fail('broken')).catch(({ message }: Error) => message);
  assert.deepEqual(await Promise.all([failed, use(), use((shell) => shell.end()), use()]), ['broken', 0, 0, 1]);
  assert.equal(await use(), 1);
});

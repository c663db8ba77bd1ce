import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fakeProcess } from '@thaw/common/testing/fake-process.ts';
import { notifyLauncher, readLauncher } from './launcher.ts';

test('a notification to the launcher is one line of JSON', async () => {
  const { own, happened } = fakeProcess();
  notifyLauncher(own, { warning: 'two\nlines' });
  assert.deepEqual(await happened(), [['stdout', '{"warning":"two\\nlines"}\n']]);
});

test("the coordinator reads the broker URLs from stdin, and treats EOF as the launcher's exit", async () => {
  const { stdin, note, happened } = fakeProcess();
  const { natsUrls, gone } = readLauncher(stdin);
  void natsUrls.then(note);
  void gone.then(() => note('gone'));
  stdin.write('{"natsUrls":{"coordinator":"a",');
  assert.deepEqual(await happened(), []);
  stdin.write('"trainer":"b"}}\nno JSON\n');
  assert.deepEqual(await happened(), [[{ coordinator: 'a', trainer: 'b' }]]);
  stdin.end();
  assert.deepEqual(await happened(), [['gone']]);
});

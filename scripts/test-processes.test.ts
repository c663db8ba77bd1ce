import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../test/support/fixtures/temporary-folder.ts';
import { testProcesses } from './test-processes.mjs';

test('the test runner groups unit tests into one process per package, and isolates each end-to-end file', () => {
  const sources = [
    'services/a/x.test.ts',
    'services/a/deep/y.test.ts',
    'services/b/z.test.ts',
    'test/e2e/v.test.ts',
    'test/e2e/w.test.ts',
  ];
  const processes = testProcesses(sources.map((source) => ({ in: source })));
  assert.deepEqual(
    [...processes.values()].map((text) =>
      [...text.matchAll(/^suite\('(.+)', \(\) => import\('(?:\.\.\/){3}\1'\)\);$/gm)].map(([, name]) => name),
    ),
    [sources.slice(0, 2), ['services/b/z.test.ts'], ['test/e2e/v.test.ts'], ['test/e2e/w.test.ts']],
  );
});

test('the test runner loads all test files that share a process before it runs any test', async (context) => {
  const folder = await temporaryFolder(context);
  const [text = ''] = testProcesses([{ in: 'services/a/quick.mjs' }, { in: 'services/a/slow.mjs' }]).values();
  await writeFiles(folder, {
    'process.mjs': text.replace('node:test', './runner.mjs').replaceAll('../../../services/a/', './'),
    'runner.mjs': `export const [events, ready] = [[], []];
      export const suite = (name, load) => ready.push(load().then(() => events.push('ready')));`,
    'quick.mjs': '',
    'slow.mjs': `import { events } from './runner.mjs';
      await import('./quick.mjs');
      await new Promise(setImmediate);
      events.push('loaded');`,
  });
  await import(path.join(folder, 'process.mjs'));
  const { events, ready } = await import(path.join(folder, 'runner.mjs'));
  await Promise.all(ready);
  assert.deepEqual(events, ['loaded', 'ready', 'ready']);
});

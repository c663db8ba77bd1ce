import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { repositoryRoot } from '../../setup/locations.mjs';
import { manualPage } from './manual-page.ts';

test('the npm package includes the docs that messages and the README refer to', () => {
  const packing = ['pack', '--dry-run', '--json', '--ignore-scripts'];
  const [packed] = JSON.parse(execFileSync('npm', packing, { cwd: repositoryRoot, encoding: 'utf8' }));
  const files = new Set(packed.files.map(({ path }: { path: string }) => path));
  const wanted = [
    manualPage('recipes.md'),
    'docs/models.md',
    'docs/images/run.svg',
    'docs/adr/0001-tensorflow-engine.md',
  ];
  assert.deepEqual(
    wanted.filter((file) => !files.has(file)),
    [],
  );
});

test('in a Git checkout, the docs page recipes.md resolves to docs/recipes.md', () =>
  assert.equal(manualPage('recipes.md'), 'docs/recipes.md'));

import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { packageClosure } from './image-parts.ts';

async function install(root: string, folder: string, file: object): Promise<void> {
  await mkdir(path.join(root, folder), { recursive: true });
  await writeFile(path.join(root, folder, 'package.json'), JSON.stringify(file));
}

test('the npm packages to bundle include transitive dependencies in the versions that Node resolves', async (context) => {
  const root = await temporaryFolder(context);
  await install(root, 'node_modules/a', { dependencies: { b: '2', '@s/c': '1' } });
  await install(root, 'node_modules/a/node_modules/b', { optionalDependencies: { 'd-linux': '1', 'd-windows': '1' } });
  await install(root, 'node_modules/b', {});
  await install(root, 'node_modules/@s/c', { dependencies: { a: '1' } });
  await install(root, 'node_modules/d-linux', {});
  const places = (from: string): string[] => packageClosure(from, ['a']).map(({ installPath: place }) => place);
  const expected = ['node_modules/@s/c', 'node_modules/a', 'node_modules/a/node_modules/b', 'node_modules/d-linux'];
  assert.deepEqual(places(root), expected);
  await install(root, 'node_modules/thaw', {});
  assert.deepEqual(places(path.join(root, 'node_modules', 'thaw')), expected, 'where the root is installed itself');
});

test('the error for a missing npm package names that package and the package that requires it', async (context) => {
  const root = await temporaryFolder(context);
  await install(root, 'node_modules/a', { dependencies: { b: '2' } });
  assert.throws(() => packageClosure(root, ['a']), /^Error: npm package b is not installed for .*node_modules\/a$/);
  assert.throws(() => packageClosure(root, ['c']), /npm package c is not installed/);
});

test('bundled npm packages get correct paths even if Thaw is installed inside node_modules', async (context) => {
  const root = path.join(await temporaryFolder(context), 'node_modules', 'thaw');
  await install(root, 'node_modules/a', { version: '1.2.3' });
  const folder = path.join(root, 'node_modules/a');
  assert.deepEqual(packageClosure(root, ['a']), [{ folder, installPath: 'node_modules/a', version: '1.2.3' }]);
});

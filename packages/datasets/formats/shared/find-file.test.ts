import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { folderWith, temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { FileFinder } from './find-file.ts';

async function search(context: TestContext, files: string, listed: readonly string[]) {
  const root = await folderWith(context, Object.fromEntries(files.split(' ').map((file) => [file, ''])));
  const extensions = new Set(['.mp4']);
  const finder = new FileFinder({ folders: [root], below: root, extensions, listed: () => listed });
  const found = listed.map((name) => finder.find(name)?.slice(root.length + 1) ?? '-').join(' ');
  return { found, searched: finder.searched.replaceAll(root, 'ROOT') };
}

for (const [what, files, listed, expected] of [
  ['a name is found in a subfolder', 'v/a.mp4 v/b.mp4', ['a.mp4', 'b', './a.mp4'], 'v/a.mp4 v/b.mp4 v/a.mp4'],
  [
    'a listed path resolves to the file with the longest common suffix',
    'a.mp4 v/1/a.mp4 v/2/a.mp4',
    ['D:\\2\\a.mp4', '/x/1/a.mp4'],
    'v/2/a.mp4 v/1/a.mp4',
  ],
  [
    'a file is assigned to the listed path that matches it best',
    'v/1/a.mp4',
    ['x/2/a.mp4', 'x/1/a.mp4'],
    '- v/1/a.mp4',
  ],
  ['an exact path takes precedence over a match by file name', 'a.mp4', ['2/a.mp4', 'a.mp4'], '- a.mp4'],
  ['a name that two files have is not resolved', '1/a.mp4 2/a.mp4', ['a.mp4'], '-'],
  ['a file is not taken from a sibling folder', 'cats/b.mp4 dogs/a.mp4', ['cats/a.mp4'], '-'],
] as const)
  test(what, async (context) => assert.equal((await search(context, files, listed)).found, expected));

test('a file is not used as a fallback for two different listed paths, such as 1/a.mp4 and 2/a.mp4', async (context) => {
  const listed = ['1/a.mp4', '2/a.mp4'];
  const searched = 'ROOT and its subfolders, where 1/a.mp4 and 2/a.mp4 both match ROOT/a.mp4';
  assert.deepEqual(await search(context, 'a.mp4', listed), { found: '- -', searched });
});

test('an image listed under a wrong folder is found by its file name if only one file has that name', async (context) => {
  const folder = await temporaryFolder(context);
  const at = (name: string) => path.join(folder, name);
  await writeFiles(folder, { 'a/1.png': '', 'b/1.png': '', 'c/2.png': '', 'c/my cat.png': '' });
  const others = ['a/1.png', 'b/1.png', 'c/2.png'].map(at);
  const finder = new FileFinder({ folders: [at('c'), at('a')], others });
  assert.equal(finder.find('C:\\data\\1.png'), at('a/1.png'));
  assert.equal(finder.find('/upload/0a1b2c3d-my%20cat.png'), at('c/my cat.png'));
  const elsewhere = new FileFinder({ folders: [], others });
  assert.deepEqual([elsewhere.find('x/2.png'), elsewhere.find('x/1.png')], [at('c/2.png'), null]);
});

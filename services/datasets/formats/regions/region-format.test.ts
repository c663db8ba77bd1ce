import assert from 'node:assert/strict';
import path from 'node:path';
import { after, test } from 'node:test';
import { pictures } from '@thaw/common/modalities/pictures/pictures.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { findData } from '../formats.ts';
import { ListedPlace } from '../listed-place.ts';
import { photograph } from './testing/take-pictures.ts';

const picture = await photograph({ width: 10, height: 8 });
const root = await temporaryFolder({ after });
await writeFiles(root, {
  'cfg/pets.yaml': 'path: ../pets/one\ntrain: images\nnames: [cat]',
  'pets/classes.txt': 'cat',
  'pets/one/images/a.jpg': picture,
  'pets/one/labels/a.txt': '0 0.5 0.5 0.4 0.5',
  'pets/one/notes.doc': '',
  'coco/a.jpg': picture,
  'coco/unlisted.jpg': picture,
  'coco/classes.txt': 'cat',
  'coco/list.json': JSON.stringify({
    images: [{ id: 1, file_name: 'a.jpg' }],
    categories: [{ id: 1, name: 'cat' }],
    annotations: [{ image_id: 1, category_id: 1, bbox: [1, 1, 2, 2] }],
  }),
});

const ofYolo = ['pets/one/images/a.jpg', 'pets/one/labels/a.txt'];

for (const [what, place, needed] of [
  ['a folder with the classes above it', 'pets/one', ['pets/classes.txt', ...ofYolo]],
  ['a data.yaml with its folder', 'cfg/pets.yaml', ['cfg/pets.yaml', ...ofYolo]],
  ['a list with the pictures that it names', 'coco/list.json', ['coco/a.jpg', 'coco/list.json']],
] as const) {
  test(`another machine needs ${what}, and no other file`, async () => {
    const found = await findData(await ListedPlace.at(path.join(root, place), 'data'), {
      of: pictures,
      labels: 'boxes',
    });
    assert.deepEqual(Array.from(await found.files(), (file) => path.relative(root, file)).sort(), needed);
  });
}

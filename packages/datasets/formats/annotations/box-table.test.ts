import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { folderWith, temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { boxLines, loadImages, photograph } from './testing/load-images.ts';

const image = await photograph({ width: 100, height: 50 });

async function load(context: TestContext, name: string, text: string) {
  const folder = await folderWith(context, { 'photos/a.jpg': image, [name]: text });
  const found = await loadImages(path.join(folder, name));
  if (!name.endsWith('.json')) assert.deepEqual(await loadImages(folder), found);
  return found;
}

for (const [name, text, label = 'cat'] of [
  ['tensorflow.csv', 'filename,width,height,class,xmin,ymin,xmax,ymax\na.jpg,100,50,cat,60,0,100,20'],
  ['other-names.csv', 'scan;cell_type;xmin;xmax;ymin;ymax\na.jpg;cat;60;100;0;20'],
  ['retinanet.csv', 'photos/a.jpg,,,,,\nphotos/a.jpg,60,0,100,20,cat'],
  ['corner.csv', 'label_name,bbox_x,bbox_y,bbox_width,bbox_height,image_name\ncat,60,0,40,20,a.jpg'],
  ['center.csv', 'image,label,x,y,w,h\na.jpg,cat,0.8,0.2,0.4,0.4'],
  ['no-class.csv', 'image_id,bbox,source\na,"[60, 0, 40, 20]",farm', 'object'],
  ['corners-in-a-cell.csv', 'path,label,box\na.jpg,cat,60 0 100 20'],
  ['python.csv', `path,annotations\na.jpg,"[{'name': 'cat', 'x': 60, 'y': 0, 'width': 40, 'height': 20}]"`],
  ['metadata.jsonl', '{"file_name":"a.jpg","objects":{"id":[7],"bbox":[[60,0,40,20]],"categories":[3]}}', '3'],
  ['array.json', '[{"image":"a.jpg","objects":[{"label":"cat","bbox":["60","0","40","20"]}]}]'],
] as const)
  test(`the boxes of ${name} are read`, async (context) => {
    const found = await load(context, name, text);
    assert.deepEqual([boxLines(found), found.warnings], [[`photos/a.jpg ${label} 60 0 100 20`], []]);
  });

test('each split of a detection dataset may have its own table of boxes', async (context) => {
  const folder = await temporaryFolder(context);
  const table = 'filename,class,xmin,ymin,xmax,ymax\na.jpg,cat,1,2,30,40';
  for (const set of ['train', 'valid'])
    await writeFiles(path.join(folder, set), { 'a.jpg': image, '_annotations.csv': table });
  const { taken, warnings } = await loadImages(folder);
  assert.deepEqual(
    [taken.map(({ id, set }) => `${id} ${set}`), warnings],
    [['train/a.jpg train', 'valid/a.jpg validation'], []],
  );
});

test('an ambiguous box format is refused unless the column name specifies it', async (context) => {
  await assert.rejects(load(context, 'a.csv', 'path,bbox\na.jpg,1 2 20 30'), {
    code: 'DataInvalid',
    message: /a\.csv:2: .*bbox_xyxy/,
  });
  const stated = await load(context, 'a.csv', 'path,bbox_xyxy\na.jpg,1 2 20 30');
  assert.deepEqual([boxLines(stated), stated.warnings], [['photos/a.jpg object 1 2 20 30'], []]);
});

test('a table with invalid boxes or ambiguous columns is rejected', async (context) => {
  for (const [text, message] of [
    ['path,xmin,ymin,xmax,ymax\na.jpg,60,0,40,20', /1 of 1 boxes are empty or exceed/],
    ['path,xmin,ymin,xmax,ymax\na.jpg,6,,40,20', /a\.csv:2: found the box/],
    ['path,kind,color,box\na.jpg,cat,red,1 2 3 4', /"kind" and "color"/],
    ['path,label\na.jpg,cat', /one of these formats/],
  ] as const)
    await assert.rejects(load(context, 'a.csv', text), { code: 'DataInvalid', message });
});

// Each kind of annotation file and list, as editors and scripts on other systems save it.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { listSamplesAt } from '../list-samples.ts';
import { boxLines, loadImages, photograph } from './annotations/testing/load-images.ts';

type Files = Readonly<Record<string, string | Buffer>>;

const image = await photograph({ width: 10, height: 8 });
const box = '0 0.5 0.5 0.4 0.5\n';
const edges = '<xmin>3</xmin><ymin>2</ymin><xmax>7</xmax><ymax>6</ymax>';
const voc = `<annotation><object><name>Käfer</name><bndbox>${edges}</bndbox></object></annotation>`;
const cvatBox = '<box label="Käfer" xtl="3" ytl="2" xbr="7" ybr="6"/>';
const cvat = `<annotations><image name="ä.jpg" width="10" height="8">${cvatBox}</image></annotations>`;
const coco = JSON.stringify({
  images: [{ id: 1, file_name: 'ä.jpg' }],
  categories: [{ id: 1, name: 'Käfer' }],
  annotations: [{ image_id: 1, category_id: 1, bbox: [3, 2, 4, 4] }],
});
const labelme = '{"shapes": [{"label": "Käfer", "shape_type": "rectangle", "points": [[3, 2], [7, 6]]}]}';
const boxTable = 'Boxes,,,,,\nfilename,class,xmin,ymin,xmax,ymax\nä.jpg,Käfer,3,2,7,6\n';
const splitLists = { 'b.jpg': image, 'b.xml': `\uFEFF${voc}`, 'ä.xml': voc, 'train.txt': 'b' };

/** The file under test, its content, the other files, and the split of the image ä.jpg. */
const datasets: readonly (readonly [name: string, text: string, others?: Files, set?: string])[] = [
  ['ä.txt', box, { 'classes.txt': '\uFEFFKäfer' }],
  ['classes.txt', 'Käfer\n', { 'ä.txt': box }],
  ['data.yaml', 'names: [Käfer]\n', { 'ä.txt': box }],
  ['val.txt', 'x\nä\n', { ...splitLists, 'ä.xml': `\uFEFF${voc}` }, 'validation'],
  ['ä.xml', voc],
  ['annotations.xml', cvat],
  ['instances_default.json', coco],
  ['ä.json', labelme],
  ['boxes.csv', boxTable],
];

async function read(context: TestContext, files: Files, encoding?: string): Promise<unknown> {
  const root = await folderWith(context, { 'ä.jpg': image, ...files });
  const { samples, column } = await listSamplesAt(root, 'spec.data', { of: imageModality, labels: 'boxes', encoding });
  const sample = samples.find(({ id }) => id === 'ä.jpg');
  return [sample?.regions !== undefined, sample?.set, column.annotationClasses.at(-1)];
}

for (const [name, text, others, set] of datasets) {
  test(`${name} may have a byte order mark, UTF-16, other line endings or an uppercase extension`, async (context) => {
    for (const saved of [
      { [name]: `\uFEFF${text}` },
      { [name]: Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le') },
      { [name.replace(/\.\w+$/, (extension) => extension.toUpperCase())]: text.replaceAll('\n', '\r') },
    ])
      assert.deepEqual(await read(context, { ...others, ...saved }), [true, set, 'Käfer']);
  });

  if (!text.includes('ä')) continue;
  test(`${name} in a code page is never garbled or ignored`, async (context) => {
    const files = { ...others, [name]: Buffer.from(text, 'latin1') };
    const refusal = { code: 'DataInvalid', message: new RegExp(`/${name}: .*UTF-8`) };
    await assert.rejects(read(context, files), refusal);
    if (name === 'data.yaml') await assert.rejects(read(context, files, 'windows-1252'), refusal);
    else assert.deepEqual(await read(context, files, 'windows-1252'), [true, set, 'Käfer']);
  });

  if (name === 'data.yaml') continue;
  test(`${name} in UTF-8 is refused if the job declares a code page`, async (context) => {
    const refusal = { code: 'DataInvalid', message: new RegExp(`/${name}: .*UTF-8.*windows-1252`) };
    await assert.rejects(read(context, { ...others, [name]: text }, 'windows-1252'), refusal);
  });
}

test('YOLO labels with a byte order mark keep their first box, next to a README in a code page', async (context) => {
  const labels = Buffer.from(`\uFEFF${box}0 0.2 0.25 0.2 0.25`.replace('\n', '\r'), 'utf16le');
  const readme = Buffer.from('Käfer', 'latin1');
  const root = await folderWith(context, {
    'a.jpg': image,
    'a.txt': labels,
    'classes.txt': 'cat',
    'README.txt': readme,
  });
  assert.deepEqual(boxLines(await loadImages(root)), ['a.jpg cat 3 2 7 6', 'a.jpg cat 1 1 3 3']);
});

test('an empty Pascal VOC file is reported, and does not hide the other files', async (context) => {
  const found = await loadImages(
    await folderWith(context, { 'a.jpg': image, 'a.xml': '', 'b.jpg': image, 'b.xml': voc }),
  );
  assert.deepEqual(boxLines(found), ['b.jpg Käfer 3 2 7 6']);
  assert.match(found.warnings.join(), /1 empty .*a\.xml/);
});

test('the error for a COCO file that is empty or has text before its JSON names the file', async (context) => {
  for (const [text, message] of [
    ['', /instances_a\.json: .*empty/],
    [`// exported\n${coco}`, /instances_a\.json: .*"\/\/ exported"/],
  ] as const)
    await assert.rejects(read(context, { 'instances_a.json': text }), { code: 'DataInvalid', message });
});

test("a table's class list in a code page needs data.encoding, but an unrelated list does not", async (context) => {
  const labelsWith = async (list: string, encoding?: string) => {
    const table = { 'a.jpg': image, 'b.jpg': image, 'train.csv': 'path,label\na.jpg,0\nb.jpg,1' };
    const root = await folderWith(context, { ...table, 'classes.txt': Buffer.from(list, 'latin1') });
    return (await listSamplesAt(root, 'spec.data', { of: imageModality, encoding })).samples.map(({ label }) => label);
  };
  assert.deepEqual(await labelsWith('0 Käfer\n1 Bär', 'windows-1252'), ['Käfer', 'Bär']);
  await assert.rejects(labelsWith('0 Käfer\n1 Bär'), { code: 'DataInvalid', message: /classes\.txt: .*UTF-8/ });
  assert.deepEqual(await labelsWith('7 Käfer\n8 Bär'), ['0', '1']);
});

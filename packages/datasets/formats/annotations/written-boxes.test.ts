// Exported boxes round-trip for any file and class names, and include the fields that only annotation tools read.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../../test/support/fast-check.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { writersOf } from '../formats.ts';
import type { SuggestedSample, WrittenFile } from '../label-writer.ts';
import { boxLines, loadImages, photograph } from './testing/load-images.ts';

const size = { width: 40, height: 30 };
const image = await photograph(size);

/** Simulates the tool's export: Label Studio imports tasks and exports COCO. */
function exported({ path, content }: WrittenFile): readonly [path: string, content: string] {
  if (path !== 'tasks.json') return [path, String(content)];
  const tasks = JSON.parse(String(content)) as Task[];
  const shares = ({ x, y, width, height }: Rectangle) => {
    return [x * size.width, y * size.height, width * size.width, height * size.height].map((one) => one / 100);
  };
  const annotations = tasks.flatMap(({ predictions: [one] }, id) =>
    (one?.result ?? []).map(({ value }) => ({
      image_id: id,
      category_id: value.rectanglelabels[0],
      bbox: shares(value),
    })),
  );
  const images = tasks.map(({ data }, id) => {
    return { id, file_name: new URL(data.image, 'http://localhost').searchParams.get('d') };
  });
  const categories = [...new Set(annotations.map((one) => one.category_id))].map((name) => ({ id: name, name }));
  return ['result.json', JSON.stringify({ images, annotations, categories })];
}

interface Task {
  readonly data: { readonly image: string };
  readonly predictions: readonly { readonly result: readonly { readonly value: Rectangle }[] }[];
}

interface Rectangle {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
  readonly rectanglelabels: readonly [string];
}

/** Characters that are special in the formats, and letters of several scripts. */
const characters = [
  'a',
  'B',
  '7',
  'é',
  '猫',
  ' ',
  '"',
  "'",
  '&',
  '<',
  '>',
  ',',
  ';',
  '#',
  '%',
  '=',
  '-',
  '+',
  '.',
  '🦊',
];
const word = fc
  .array(fc.constantFrom(...characters), { minLength: 1, maxLength: 6 })
  .map((parts) => `x${parts.join('')}x`);
const boxes = fc.array(
  fc.record({
    label: fc.nat(1),
    score: fc.constantFrom(0.4, 0.75, 1),
    at: fc.tuple(fc.integer({ min: 0, max: 19 }), fc.integer({ min: 0, max: 14 })),
    to: fc.tuple(fc.integer({ min: 20, max: 40 }), fc.integer({ min: 15, max: 30 })),
  }),
  { minLength: 1, maxLength: 3 },
);
const stems = fc.uniqueArray(word, { minLength: 2, maxLength: 2, selector: (name) => name.toLowerCase() });

for (const writer of writersOf('boxes')) {
  test(`boxes round-trip through the ${writer.name} format`, async (context) => {
    const drawn = fc.record({ names: stems, classes: stems, found: fc.tuple(boxes, boxes) });
    const isSame = async ({ names, classes, found }: { names: string[]; classes: string[]; found: unknown }) => {
      const samples = (found as { label: number; score: number; at: number[]; to: number[] }[][]).map(
        (own, i): SuggestedSample => ({
          name: `${names[i]}.jpg`,
          size,
          doubt: 1,
          label: {
            kind: 'boxes',
            ...size,
            boxes: own.map(({ label, score, at: [left = 0, top = 0], to: [right = 0, bottom = 0] }) => {
              return { name: classes[label] as string, score, edges: [left, top, right, bottom] as const };
            }),
          },
        }),
      );
      const root = await temporaryFolder(context);
      const copies = samples.map((sample) => [writer.copyTo?.(sample) ?? '', image] as const);
      const files = Array.from(writer.write(samples, { model: 'm', classes }), exported);
      await writeFiles(root, Object.fromEntries([...copies, ...files]) as Record<string, string | Buffer>);
      const read = boxLines(await loadImages(root));
      const wanted = samples.flatMap((sample) =>
        sample.label.kind === 'boxes'
          ? sample.label.boxes.map(({ name, edges }) => `${writer.copyTo?.(sample)} ${name} ${edges.join(' ')}`)
          : [],
      );
      assert.deepEqual(read.sort(), wanted.sort());
    };
    await fc.assert(fc.asyncProperty(drawn, isSame), { numRuns: 12 });
  });
}

/** The files that a writer makes of one image with a dog, which is the second class. */
function writtenBy(name: string): Record<string, string> {
  const boxes = [{ name: 'dog', score: 0.875, edges: [4, 3, 14.5, 9] as const }];
  const sample: SuggestedSample = { name: 'in/a.jpg', size, doubt: 1, label: { kind: 'boxes', ...size, boxes } };
  const writer = writersOf('boxes').find((one) => one.name === name);
  const files = writer?.write([sample], { model: 'm', classes: ['cat', 'dog'] }) ?? [];
  return Object.fromEntries(Array.from(files, ({ path, content }) => [path, String(content)]));
}

test('COCO output has 1-based ids, and the area and score of each box', () => {
  assert.deepEqual(JSON.parse(writtenBy('coco')['annotations/instances_default.json'] ?? ''), {
    images: [{ id: 1, file_name: 'in/a.jpg', width: 40, height: 30 }],
    categories: ['cat', 'dog'].map((name, i) => ({ id: i + 1, name, supercategory: '' })),
    annotations: [
      {
        id: 1,
        image_id: 1,
        category_id: 2,
        score: 0.875,
        bbox: [4, 3, 10.5, 6],
        area: 63,
        iscrowd: 0,
        segmentation: [],
      },
    ],
  });
});

test('YOLO export writes an image list and normalized box coordinates with six decimals', () => {
  assert.deepEqual(writtenBy('yolo'), {
    'data.yaml': 'path: .\ntrain: train.txt\nnames:\n  0: cat\n  1: dog\n',
    'train.txt': 'images/train/in/a.jpg\n',
    'labels/train/in/a.txt': '1 0.231250 0.200000 0.262500 0.200000\n',
  });
});

test('predictions exported as LabelMe, Pascal VOC or CVAT include the name and size of the image', () => {
  const { imagePath, imageWidth, imageHeight, shapes } = JSON.parse(writtenBy('labelme')['in/a.json'] ?? '');
  assert.deepEqual([imagePath, imageWidth, imageHeight, shapes[0].description], ['a.jpg', 40, 30, 'score 0.88']);
  const { 'Annotations/in/a.xml': voc = '', ...others } = writtenBy('voc');
  assert.deepEqual(others, { 'ImageSets/Main/default.txt': 'in/a\n' });
  assert.match(voc, /<filename>in\/a\.jpg<.*<width>40<\/width><height>30<.*<score>0\.875</s);
  const { 'annotations.xml': cvat = '' } = writtenBy('cvat');
  assert.match(cvat, /<name>cat<.*<name>dog<.*name="in\/a\.jpg" width="40" height="30">.*source="auto"/s);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertMessages } from '../../../testing/assert-messages.ts';
import { indexFiles } from '../../../testing/index-files.ts';
import { drawFiles, noise, stripes } from '../testing/draw-files.ts';

const task = 'semanticSegmentation';

for (const [type, values, unlabeled] of [
  ['labelIds', [0, 7, 9, 33], 1],
  ['labelTrainIds', [255, 0, 255, 18], 255],
] as const) {
  test(`Cityscapes ${type} masks are mapped to the standard training classes`, async (context) => {
    const files = await drawFiles(16, (i) => {
      const split = i < 8 ? 'train' : i < 14 ? 'val' : 'test';
      const name = `${split}/ulm/ulm_${100000 + i}_000019`;
      return {
        [`leftImg8bit/${name}_leftImg8bit.png`]: noise(name),
        [`gtFine/${name}_gtFine_${type}.png`]: stripes(split === 'test' ? [unlabeled] : values),
        [`gtFine/${name}_gtFine_instanceIds.png`]: stripes([0, 100]),
        [`gtFine/${name}_gtFine_color.png`]: noise('color'),
        [`gtFine/${name}_gtFine_polygons.json`]: '{"objects": []}',
      };
    });
    const { manifest, counts, warnings } = await indexFiles(context, task, files);
    assert.deepEqual(
      [manifest.classes, counts],
      [
        ['bicycle', 'road'],
        [8, 3, 3],
      ],
    );
    assertMessages(warnings, [/^17 classes never occur/, /2 files such as leftImg8bit\/test.*no labeled mask/]);
  });
}

test('ADE20K class names are read from objectInfo150.txt', async (context) => {
  const rows = [
    'Idx\tRatio\tTrain\tVal\tName',
    '1\t0.15\t9\t1\twall',
    '2 \t0.1\t6\t1\tscreen, CRT',
    '3\t0.1\t6\t1\tscreen, blind',
  ];
  const files = await drawFiles(14, (i) => {
    const name = i < 8 ? `training/ADE_train_${i}` : `validation/ADE_val_${i}`;
    return { [`images/${name}.jpg`]: noise(name), [`annotations/${name}.png`]: stripes([0, 1, 2, 3]) };
  });
  const lists = { 'objectInfo150.txt': rows.join('\r\n'), 'sceneCategories.txt': 'ADE_train_0 airport' };
  const { manifest, counts, warnings } = await indexFiles(context, task, { ...files, ...lists });
  assert.deepEqual([manifest.classes, counts, warnings], [['screen', 'screen, blind', 'wall'], [8, 3, 3], []]);
});

test('the standard Pascal VOC class names are not applied to other datasets that use the same layout', async (context) => {
  const index = async (prefix: string) => {
    const names = Array.from({ length: 20 }, (_, i) => `${prefix}${100000 + i}`);
    const files = await drawFiles(names.length, (i) => ({
      [`JPEGImages/${names[i]}.jpg`]: noise(`${i}`),
      [`Annotations/${names[i]}.xml`]: '<annotation></annotation>',
      ...(i < 14 && {
        [`SegmentationClass/${names[i]}.png`]: stripes([0, 255, 1, 20]),
        [`SegmentationObject/${names[i]}.png`]: stripes([0, 255, 1, 2]),
      }),
    }));
    const lists = Object.entries({ train: [0, 8], val: [8, 14], trainval: [0, 14], test: [14, 17] }).map(
      ([name, range]) => [`ImageSets/Segmentation/${name}.txt`, names.slice(...range).join('\n')],
    );
    return indexFiles(context, task, { ...files, ...Object.fromEntries(lists) });
  };
  const { manifest, counts, warnings } = await index('2007_');
  assert.deepEqual(
    [manifest.classes, counts],
    [
      ['background', 'aeroplane', 'tvmonitor'],
      [8, 3, 3],
    ],
  );
  assertMessages(warnings, [/^18 classes never occur/, /3 files .*no labeled mask/]);
  assert.deepEqual((await index('crack_')).manifest.classes, ['background', '1', '20']);
});

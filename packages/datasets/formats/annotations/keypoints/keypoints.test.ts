import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { temporaryFolder, writeFiles } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { guessJob } from '../../../guessing/guess-job.ts';
import { listSamplesAt } from '../../../list-samples.ts';
import { skeletonOfCategory } from '../coco/coco-keypoints.ts';
import { boxLines, loadImages, photograph } from '../testing/load-images.ts';
import { cocoPerson } from './coco-person.ts';
import { flipWarnings } from './flip-warnings.ts';
import { resolveSkeleton } from './resolve-skeleton.ts';

const image = await photograph({ width: 10, height: 8 });

async function folderWith(context: TestContext, files: Readonly<Record<string, string>>): Promise<string> {
  const root = await temporaryFolder(context);
  await writeFiles(root, { 'a.jpg': image, ...files });
  return root;
}

async function pointsIn(root: string) {
  const { taken, warnings } = await loadImages(root, 'points');
  const { column } = await listSamplesAt(root, 'data', { of: imageModality, labels: 'points' });
  const poses = taken.flatMap(({ regions }) => (regions.kind === 'boxes' ? regions.boxes.map(({ pose }) => pose) : []));
  return { poses, warnings, skeleton: column.skeleton };
}

const fish = {
  id: 1,
  name: 'fish',
  keypoints: ['mouth', 'left_fin', 'right_fin'],
  skeleton: [
    [1, 2],
    [1, 3],
  ],
};
const coco = (...annotations: readonly object[]) => ({
  'list.json': JSON.stringify({
    images: [{ id: 1, file_name: 'a.jpg', width: 10, height: 8 }],
    categories: [fish, { id: 2, name: 'stone' }, { id: 3, name: 'unseen', keypoints: ['beak'] }],
    annotations: annotations.map((one, id) => ({ id, image_id: 1, category_id: 1, bbox: [id, 1, 4, 5], ...one })),
  }),
});

test('COCO: occluded keypoints count as labeled, and keypoints with visibility 0 do not', async (context) => {
  const root = await folderWith(
    context,
    coco({ keypoints: [1, 2, 2, 3, 4, 1, 5, 5, 0], area: 11 }, {}, { category_id: 2 }),
  );
  const { poses, warnings, skeleton } = await pointsIn(root);
  assert.deepEqual(poses[0], {
    area: 11,
    points: [
      [1, 2, 1],
      [3, 4, 1],
      [0, 0, 0],
    ],
  });
  assert.deepEqual(skeleton, {
    names: fish.keypoints,
    mirrored: [0, 2, 1],
    sigmas: [0.05, 0.05, 0.05],
    links: [
      [0, 1],
      [0, 2],
    ],
  });
  assert.match(warnings.join('\n'), /1 object .*no labeled keypoint.*\n1 object .*class has no keypoints/);
  const { task, alternatives = {} } = await guessJob(root);
  assert.deepEqual([task, ...Object.keys(alternatives)], ['objectDetection', 'keypointDetection']);
});

test('COCO: a wrong number of keypoints is rejected only if the task needs keypoints', async (context) => {
  const root = await folderWith(context, coco({ keypoints: [1, 2, 2] }));
  await assert.rejects(pointsIn(root), {
    code: 'DataInvalid',
    message: /list\.json.*found 3 numbers in keypoints; expected 9/,
  });
  assert.equal((await loadImages(root)).taken.length, 1);
});

test('YOLO keypoints are parsed with or without a visibility flag', async (context) => {
  for (const [numbers, line] of [
    [3, '0.25 0.5 2 0.1 0.1 0'],
    [2, '0.25 0.5 0 0'],
    [2, '0.25 0.5 -0.1 0.5'],
    [2, '0.25 0.5 0.5 -0.1'],
  ] as const) {
    const yaml = `names: [door]\nkpt_shape: [2, ${numbers}]\nflip_idx: [1, 0]\n`;
    const root = await folderWith(context, { 'data.yaml': yaml, 'a.txt': `0 0.5 0.5 1 0.5 ${line}\n` });
    const { poses, skeleton } = await pointsIn(root);
    assert.deepEqual(poses, [
      {
        area: Math.fround(0.53 * 40),
        points: [
          [2.5, 4, 1],
          [0, 0, 0],
        ],
      },
    ]);
    assert.deepEqual(
      [skeleton?.names, skeleton?.mirrored],
      [
        ['1', '2'],
        [1, 0],
      ],
    );
  }
});

for (const [what, yaml, line, message] of [
  ['too few numbers', 'kpt_shape: [2, 3]', '0.2 0.5 2', /a\.txt:1: .*expected .* 2 keypoints/],
  ['keypoints in pixel coordinates', 'kpt_shape: [1, 3]', '7 5 2', /a\.txt:1: .*normalized keypoint/],
  ['a dash instead of a number', 'kpt_shape: [1, 3]', '0.5 0.5 -', /a\.txt:1: .*normalized keypoint/],
  ['four numbers per keypoint', 'kpt_shape: [1, 4]', '0.5 0.5 2 1', /a\.txt:1: .*1 keypoint of 2 or 3 /],
  [
    'invalid flip pairs',
    'kpt_shape: [2, 2]\nflip_idx: [1, 1]',
    '0.1 0.1 0.2 0.2',
    /data\.yaml: found flip_idx \[1, 1\]/,
  ],
  ['only boxes', '', '', /no keypoint definition .*task: objectDetection/],
  ['no labeled keypoint', 'kpt_shape: [1, 3]', '0 0 0', /1 object .*no labeled keypoint/],
] as const) {
  test(`YOLO with ${what} is rejected`, async (context) => {
    const root = await folderWith(context, {
      'data.yaml': `names: [door]\n${yaml}\n`,
      'a.txt': `0 0.5 0.5 1 0.5 ${line}\n`,
    });
    await assert.rejects(pointsIn(root), { code: 'DataInvalid', message });
  });
}

const named = (...names: string[]) => ({ location: names.join(), count: names.length, names });

test('left and right keypoints are paired by name, in any common spelling of the side', () => {
  const names = named(
    'LShoulder',
    'RShoulder',
    'top-left',
    'top-right',
    'lefteye',
    'righteye',
    'lip',
    'rip',
    'left_only',
  );
  assert.deepEqual(resolveSkeleton([names]).mirrored, [1, 0, 3, 2, 5, 4, 6, 7, 8]);
});

test('the standard COCO person skeleton is recognized and gets the COCO OKS sigmas', () => {
  const { mirrored, sigmas } = resolveSkeleton([named(...cocoPerson.names)]);
  assert.deepEqual(sigmas, cocoPerson.sigmas);
  assert.deepEqual(resolveSkeleton([{ location: 'a', count: 17, mirrored }]), { ...cocoPerson, mirrored });
  const { names, sigmas: usual, links } = resolveSkeleton([{ location: 'a', count: 17 }]);
  assert.deepEqual([names[0], usual[0], links], ['1', 0.05, []]);
});

test('annotation files with different keypoint names are rejected', () => {
  assert.throws(
    () => resolveSkeleton([named('a', 'b'), named('a', 'c')]),
    /a,c: found "c" as keypoint 2; expected "b" as in a,b/,
  );
  assert.throws(() => resolveSkeleton([{ location: 'a', count: 257 }]), /found 257 keypoints; expected 1 to 256/);
});

test('flip augmentation causes a warning if the skeleton has no left/right keypoint pairs', () => {
  const warned = (isFlipped: boolean, ...names: string[]) =>
    flipWarnings(resolveSkeleton([named(...names)]), isFlipped).length;
  assert.deepEqual([warned(true, 'a', 'b'), warned(false, 'a', 'b'), warned(true, 'left', 'right')], [1, 0, 0]);
  assert.equal(warned(true, 'nose', 'left', 'right'), 0);
});

test('an invalid skeleton is rejected with the reason', () => {
  for (const [fields, message] of [
    [{ count: 0 }, /^a: found 0 keypoints; .*1 to 256$/],
    [{ count: 1.5 }, /^a: found 1\.5 keypoints; .*1 to 256$/],
    [{ names: ['a'] }, /^a: found 1 keypoint names; .*2$/],
    [{ names: ['a', 'b'.repeat(101)] }, /^a: .*101 characters; .*100$/],
    [{ mirrored: [0] }, /^a: .*flip_idx \[0\]; .*2 values/],
    [{ sigmas: [0.1] }, /^a: .*sigmas \[0\.1\]; .*2 numbers/],
    [{ sigmas: [0.1, 0] }, /^a: .*sigmas \[0\.1, 0\]; .*above 0/],
  ] as const)
    assert.throws(() => resolveSkeleton([{ location: 'a', count: 2, ...fields }]), {
      code: 'DataInvalid',
      message,
    });
});

test('annotation files with different numbers of keypoints are rejected', () => {
  assert.throws(
    () => resolveSkeleton([named('a'), named('a', 'b')]),
    /a,b: found 2 keypoints; expected 1 as in a: [^;]*$/,
  );
  assert.throws(() => resolveSkeleton([named('a'), { location: 'b', count: 1 }]), /"1" as keypoint 1; .*kpt_names/);
});

test('COCO: skeleton links are read as 0-based if any link uses the index 0', () => {
  assert.deepEqual(
    skeletonOfCategory(
      {
        keypoints: fish.keypoints,
        skeleton: [
          [0, 1],
          [1, 2],
        ],
      },
      'fish',
    )?.links,
    [
      [0, 1],
      [1, 2],
    ],
  );
});

test("keypoint detection reads COCO's person_keypoints_val.json instead of instances_val.json", async (context) => {
  const [withPoints, without] = [coco({ keypoints: [1, 2, 2, 0, 0, 0, 0, 0, 0] }), coco({}, {})];
  const root = await folderWith(context, {
    'person_keypoints_val.json': withPoints['list.json'],
    'instances_val.json': without['list.json'],
  });
  const [points, boxes] = [await loadImages(root, 'points'), await loadImages(root)];
  assert.deepEqual([boxLines(points).length, boxLines(boxes).length], [1, 2]);
});

test('a skeleton may have up to 256 keypoints, with names of up to 100 characters', () => {
  assert.equal(resolveSkeleton([{ location: 'a', count: 256 }]).names.at(-1), '256');
  const own = { names: ['a', 'b'.repeat(100)], mirrored: [1, 0], sigmas: [0.1, 0.2], links: [[1, 0]] } as const;
  assert.deepEqual(resolveSkeleton([{ location: 'a', count: 2, ...own }]), own);
});

test('the built-in person skeleton has the published COCO keypoints, sigmas and links', () => {
  const parts = ['eye', 'ear', 'shoulder', 'elbow', 'wrist', 'hip', 'knee', 'ankle'];
  assert.deepEqual(cocoPerson.names, ['nose', ...parts.flatMap((part) => [`left_${part}`, `right_${part}`])]);
  assert.deepEqual(
    cocoPerson.sigmas.map((sigma) => Math.round(1000 * sigma)),
    [26, 25, 25, 35, 35, 79, 79, 72, 72, 62, 62, 107, 107, 87, 87, 89, 89],
  );
  const lines = '1-2 1-3 2-3 2-4 3-5 4-6 5-7 6-7 6-8 7-9 8-10 9-11 6-12 7-13 12-13 12-14 13-15 14-16 15-17';
  assert.deepEqual(cocoPerson.links.map(([from, to]) => `${from + 1}-${to + 1}`).sort(), lines.split(' ').sort());
});

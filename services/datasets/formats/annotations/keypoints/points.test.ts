import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { pictures } from '@thaw/common/modalities/images/pictures.ts';
import { temporaryFolder, writeFiles } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { guessJob } from '../../../guess-job.ts';
import { listPlace } from '../../../list-samples.ts';
import { skeletonOfCategory } from '../coco/coco-points.ts';
import { boxLines, photograph, takePictures } from '../testing/take-pictures.ts';
import { cocoPerson } from './coco-person.ts';
import { flipWarnings } from './flip-warnings.ts';
import { settleSkeleton } from './settle-skeleton.ts';

const picture = await photograph({ width: 10, height: 8 });

async function folderWith(context: TestContext, files: Readonly<Record<string, string>>): Promise<string> {
  const root = await temporaryFolder(context);
  await writeFiles(root, { 'a.jpg': picture, ...files });
  return root;
}

async function pointsIn(root: string) {
  const { taken, warnings } = await takePictures(root, 'points');
  const { column } = await listPlace(root, 'data', { of: pictures, labels: 'points' });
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

test('COCO: hidden points count, unlabelled ones do not, and objects without points are named', async (context) => {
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
  assert.match(warnings.join('\n'), /1 object without a labelled point.*\n1 object of a class that has no points/);
  const { task, beside } = await guessJob(root);
  assert.deepEqual([task, beside], ['objectDetection', ['points']]);
});

test('COCO: a wrong number of points is refused where points are wanted, and only there', async (context) => {
  const root = await folderWith(context, coco({ keypoints: [1, 2, 2] }));
  await assert.rejects(pointsIn(root), {
    code: 'DataInvalid',
    message: /list\.json.*found 3 numbers in keypoints; expected 9/,
  });
  assert.equal((await takePictures(root)).taken.length, 1);
});

test('YOLO: points follow the box, with a visibility or without', async (context) => {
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
  ['too few numbers', 'kpt_shape: [2, 3]', '0.2 0.5 2', /a\.txt:1: found .*; expected a class, a box and 2 points/],
  ['pixels', 'kpt_shape: [1, 3]', '7 5 2', /a\.txt:1: .*expected points as shares/],
  ['a dash for a number', 'kpt_shape: [1, 3]', '0.5 0.5 -', /a\.txt:1: .*expected points as shares/],
  ['four numbers for a point', 'kpt_shape: [1, 4]', '0.5 0.5 2 1', /a\.txt:1: .*1 points of 2 or 3 numbers each/],
  [
    'pairs that are none',
    'kpt_shape: [2, 2]\nflip_idx: [1, 1]',
    '0.1 0.1 0.2 0.2',
    /data\.yaml: found flip_idx \[1, 1\]/,
  ],
  ['boxes alone', '', '', /found no names or number of points .*task: objectDetection learns from boxes/],
  ['no labelled point', 'kpt_shape: [1, 3]', '0 0 0', /1 object and no labelled point/],
] as const) {
  test(`YOLO with ${what} is refused`, async (context) => {
    const root = await folderWith(context, {
      'data.yaml': `names: [door]\n${yaml}\n`,
      'a.txt': `0 0.5 0.5 1 0.5 ${line}\n`,
    });
    await assert.rejects(pointsIn(root), { code: 'DataInvalid', message });
  });
}

const named = (...names: string[]) => ({ place: names.join(), count: names.length, names });

test('points are paired by the word for their side, however it is written', () => {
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
  assert.deepEqual(settleSkeleton([names]).mirrored, [1, 0, 3, 2, 5, 4, 6, 7, 8]);
});

test("a body has COCO's sigmas, by the names of its points or by their pairs", () => {
  const { mirrored, sigmas } = settleSkeleton([named(...cocoPerson.names)]);
  assert.deepEqual(sigmas, cocoPerson.sigmas);
  assert.deepEqual(settleSkeleton([{ place: 'a', count: 17, mirrored }]), { ...cocoPerson, mirrored });
  const { names, sigmas: usual, links } = settleSkeleton([{ place: 'a', count: 17 }]);
  assert.deepEqual([names[0], usual[0], links], ['1', 0.05, []]);
});

test('lists with other points than the first one are refused, and so are too many', () => {
  assert.throws(
    () => settleSkeleton([named('a', 'b'), named('a', 'c')]),
    /a,c: found "c" as point 2; expected "b" as in a,b/,
  );
  assert.throws(() => settleSkeleton([{ place: 'a', count: 257 }]), /found 257 points; expected 1 to 256/);
});

test('flips are warned of where no points are paired', () => {
  const warned = (isFlipped: boolean, ...names: string[]) =>
    flipWarnings(settleSkeleton([named(...names)]), isFlipped).length;
  assert.deepEqual([warned(true, 'a', 'b'), warned(false, 'a', 'b'), warned(true, 'left', 'right')], [1, 0, 0]);
  assert.equal(warned(true, 'nose', 'left', 'right'), 0);
});

test('a skeleton that cannot be right is refused with what is wrong', () => {
  for (const [fields, message] of [
    [{ count: 0 }, 'found 0 points; expected 1 to 256'],
    [{ count: 1.5 }, 'found 1.5 points; expected 1 to 256'],
    [{ names: ['a'] }, 'found 1 names of points; expected 2'],
    [{ names: ['a', 'b'.repeat(101)] }, 'found a name of 101 characters; expected at most 100'],
    [{ mirrored: [0] }, 'found flip_idx [0]; expected for each of 2 points its partner or itself, counted from 0'],
    [{ sigmas: [0.1] }, 'found the sigmas [0.1]; expected 2 numbers above 0'],
    [{ sigmas: [0.1, 0] }, 'found the sigmas [0.1, 0]; expected 2 numbers above 0'],
    [
      { links: [[0, 2]] },
      'found a line of the skeleton to a point that is not there; expected lines between the 2 points',
    ],
    [
      { links: [[0, 0.5]] },
      'found a line of the skeleton to a point that is not there; expected lines between the 2 points',
    ],
    [
      { links: [[-1, 1]] },
      'found a line of the skeleton to a point that is not there; expected lines between the 2 points',
    ],
  ] as const)
    assert.throws(() => settleSkeleton([{ place: 'a', count: 2, ...fields }]), {
      code: 'DataInvalid',
      message: `a: ${message}`,
    });
});

test('a list with more points is refused, and one without names is told where they stand', () => {
  assert.throws(
    () => settleSkeleton([named('a'), named('a', 'b')]),
    /a,b: found 2 points; expected 1 as in a: all objects have the same points$/,
  );
  assert.throws(
    () => settleSkeleton([named('a'), { place: 'b', count: 1 }]),
    /found "1" as point 1; .*; kpt_names in data\.yaml names them$/,
  );
});

test('COCO: lines that name a point 0 are counted from 0', () => {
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

test('COCO: of its lists, that with points is read where points are wanted', async (context) => {
  const [withPoints, without] = [coco({ keypoints: [1, 2, 2, 0, 0, 0, 0, 0, 0] }), coco({}, {})];
  const root = await folderWith(context, {
    'person_keypoints_val.json': withPoints['list.json'],
    'instances_val.json': without['list.json'],
  });
  const [points, boxes] = [await takePictures(root, 'points'), await takePictures(root)];
  assert.deepEqual([boxLines(points).length, boxLines(boxes).length], [1, 2]);
});

test('a skeleton may have 256 points and names of 100 characters, and keeps all that its list says', () => {
  assert.equal(settleSkeleton([{ place: 'a', count: 256 }]).names.at(-1), '256');
  const own = { names: ['a', 'b'.repeat(100)], mirrored: [1, 0], sigmas: [0.1, 0.2], links: [[1, 0]] } as const;
  assert.deepEqual(settleSkeleton([{ place: 'a', count: 2, ...own }]), own);
});

test('a body has the points, sigmas and lines that COCO has published', () => {
  const parts = ['eye', 'ear', 'shoulder', 'elbow', 'wrist', 'hip', 'knee', 'ankle'];
  assert.deepEqual(cocoPerson.names, ['nose', ...parts.flatMap((part) => [`left_${part}`, `right_${part}`])]);
  assert.deepEqual(
    cocoPerson.sigmas.map((sigma) => Math.round(1000 * sigma)),
    [26, 25, 25, 35, 35, 79, 79, 72, 72, 62, 62, 107, 107, 87, 87, 89, 89],
  );
  const lines = '1-2 1-3 2-3 2-4 3-5 4-6 5-7 6-7 6-8 7-9 8-10 9-11 6-12 7-13 12-13 12-14 13-15 14-16 15-17';
  assert.deepEqual(cocoPerson.links.map(([from, to]) => `${from + 1}-${to + 1}`).sort(), lines.split(' ').sort());
});

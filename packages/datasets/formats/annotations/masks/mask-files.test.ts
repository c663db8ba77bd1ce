import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { folderWith, temporaryFolder } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { guessJob } from '../../../guessing/guess-job.ts';
import { assertMessages } from '../../../testing/assert-messages.ts';
import { indexFiles } from '../../../testing/index-files.ts';
import { drawFiles, noise, stripes } from '../testing/draw-files.ts';
import { loadImages, maskLines } from '../testing/load-images.ts';
import { maskSummaryFolder, summarizeMasks } from './legend/mask-summary.ts';

const task = 'semanticSegmentation';
const binary = [0, 255, 0];

const guesses: readonly (readonly [what: string, filesOf: Parameters<typeof drawFiles>[1], task: string])[] = [
  ['masks in a folder of any name', (i) => ({ [`a/${i}.png`]: noise(`${i}`), [`b/${i}.png`]: stripes(binary) }), task],
  ['masks of gray scans', (i) => ({ [`${i}_ct.png`]: noise(`${i}`, 1), [`${i}_liver.png`]: stripes([0, 1]) }), task],
  [
    'a dataset that is named after masks',
    (i) => ({ [`road masks/in/${i}.png`]: noise(`${i}`), [`road masks/out/${i}.png`]: stripes(binary) }),
    task,
  ],
  ['GIF masks', (i) => ({ [`cars/${i}.png`]: noise(`${i}`), [`cut/${i}.gif`]: stripes(binary, 'gif') }), task],
  [
    'classes with equal file names',
    (i) => ({ [`cat/${i}.png`]: noise(`cat ${i}`), [`dog/${i}.png`]: noise(`dog ${i}`, 1) }),
    'imageClassification',
  ],
  [
    'classes that are named after masks',
    (i) => ({ [`with_mask/${i}.png`]: noise(`a ${i}`), [`bare/${i}.png`]: noise(`b ${i}`) }),
    'imageClassification',
  ],
  [
    'classes of black and white drawings',
    (i) => ({ [`bar/${i}.png`]: stripes([0, 250 - i, 0]), [`edge/${i}.png`]: stripes([0, 250 - i]) }),
    'imageClassification',
  ],
  [
    'a class of drawings that is named after masks',
    (i) => ({ [`label/${i}.png`]: stripes([0, 250 - i, 0]), [`edge/${i}.png`]: stripes([0, 250 - i]) }),
    'imageClassification',
  ],
  [
    'a folder of drawings whose names match several class folders',
    (i) => ({
      [`cat/${i}.png`]: noise(`a ${i}`),
      [`dog/${i}.png`]: noise(`b ${i}`),
      [`logo/${i}.png`]: stripes(binary),
    }),
    'imageClassification',
  ],
];

for (const [what, filesOf, expected] of guesses) {
  test(`the inferred task is ${expected} for ${what}`, async (context) => {
    assert.equal((await guessJob(await folderWith(context, await drawFiles(6, filesOf)))).task, expected);
  });
}

test('task inference fails if segmentation masks are JPEG files or cannot be matched to images', async (context) => {
  const cases: readonly (readonly [Parameters<typeof drawFiles>[1], RegExp])[] = [
    [(i) => ({ [`a/${i}.png`]: noise(`${i}`), [`b/${i}.jpg`]: stripes([0, 255], 'jpeg') }), /b\/0\.jpg, .*JPEG/],
    [(i) => ({ [`a/x${i}.png`]: noise(`${i}`), [`gt/${i + 10}.png`]: stripes(binary) }), /gt\/10\.png and a\/x0\.png/],
    [
      (i) => ({ [`A/${i}.png`]: noise(`a${i}`), [`B/${i}.png`]: noise(`b${i}`), [`label/${i}.png`]: stripes(binary) }),
      /label\/0\.png matches several images.*data\.ignore/,
    ],
  ];
  for (const [filesOf, message] of cases)
    await assert.rejects(guessJob(await folderWith(context, await drawFiles(6, filesOf))), {
      code: 'DataInvalid',
      message,
    });
});

test('a segmentation job is rejected with example file names if its masks match no images', async (context) => {
  const files = await drawFiles(6, (i) => ({ [`a/x${i}.png`]: noise(`${i}`), [`b/${i + 10}.png`]: stripes(binary) }));
  await assert.rejects(indexFiles(context, task, files), { code: 'DataInvalid', message: /b\/10\.png and a\/x0\.png/ });
});

test('task inference offers semantic segmentation as an alternative if a dataset has both boxes and masks', async (context) => {
  const box = '<bndbox><xmin>1</xmin><ymin>1</ymin><xmax>5</xmax><ymax>5</ymax></bndbox>';
  const files = await drawFiles(6, (i) => ({
    [`JPEGImages/${i}.jpg`]: noise(`${i}`),
    [`Annotations/${i}.xml`]: `<annotation><object><name>cat</name>${box}</object></annotation>`,
    [`SegmentationClass/${i}.png`]: stripes(binary),
  }));
  const guessed = await guessJob(await folderWith(context, files));
  assert.deepEqual([guessed.task, Object.keys(guessed.alternatives ?? {})], ['objectDetection', [task]]);
});

test('TIFF masks keep their class indices', async (context) => {
  const files = await drawFiles(1, () => ({ 'a.png': noise('a'), 'a_mask.tif': stripes([0, 1, 2], 'tiff') }));
  assert.equal(maskLines(await loadImages(await folderWith(context, files), 'masks'))[0], 'bbbb11112222');
});

test('several masks of one image are merged, and conflicting pixels become unlabeled', async (context) => {
  const files = await drawFiles(4, (i) => ({
    [`scan (${i}).png`]: noise(`${i}`),
    [`scan (${i})_mask.png`]: stripes([0, 0, 1, 1]),
    ...(i === 0 && { 'scan (0)_mask_1.png': stripes([2, 0, 0, 2]) }),
  }));
  const found = await loadImages(await folderWith(context, files), 'masks');
  assert.deepEqual([maskLines(found)[0], maskLines(found, 1)[0]], ['222bbb111???', 'bbbbbb111111']);
  assertMessages(found.warnings, [/pixel values/]);
});

test('a dataset with both semantic and instance masks uses the semantic masks, with a warning', async (context) => {
  const files = await drawFiles(20, (i) => ({
    [`images/${i}.png`]: noise(`${i}`),
    [`instance/${i}.png`]: stripes([0, 1, 2, 3]),
    [`semantic/${i}.png`]: stripes([0, 1]),
  }));
  const { manifest, warnings } = await indexFiles(context, task, files);
  assert.deepEqual(manifest.classes, ['background', 'object']);
  assertMessages(warnings, [/20 files such as instance\/0\.png.*further masks.*semantic\/0\.png.*data\.ignore/]);
  const other = await indexFiles(context, task, files, { ignore: ['semantic/'] });
  assert.deepEqual(other.manifest.classes, ['background', '1', '2', '3']);
});

test('a warning names the unused masks if a dataset has two alternative mask folders', async (context) => {
  const files = await drawFiles(20, (i) => ({
    [`images/${i}_training.png`]: noise(`${i}`),
    [`manual/${i}_manual1.png`]: stripes(binary),
    [`mask/${i}_training_mask.png`]: stripes(binary),
  }));
  assertMessages((await indexFiles(context, task, files)).warnings, [/manual\/0_manual1\.png.*further masks/]);
});

test('a class is detected even if it appears in only 2 of 60 masks', async (context) => {
  const files = await drawFiles(60, (i) => ({
    [`images/${100 + i}.png`]: noise(`${i}`),
    [`masks/${100 + i}.png`]: stripes(i === 1 || i === 58 ? binary : [0]),
  }));
  const found = await loadImages(await folderWith(context, files), 'masks');
  assert.deepEqual([found.names, maskLines(found, 58)[0]], [['background', 'object'], 'bbbboooobbbb']);
});

test('a mask with unexpected pixel values counts as a bad sample', async (context) => {
  const files = await drawFiles(40, (i) => ({
    [`images/${i}.png`]: noise(`${i}`),
    [`masks/${i}.png`]: stripes(i === 0 ? [0, 2, 255] : binary),
  }));
  const { manifest, missing } = await indexFiles(context, task, files, { maxBadSamples: 0.1 });
  assert.deepEqual([manifest.classes, missing], [['background', 'object'], ['images/0.png']]);
});

test('the pixel values found in a mask are cached, and recomputed if the cache entry is corrupt', async (context) => {
  const options = { root: '/data', cacheDirectory: await temporaryFolder(context) };
  const mask = { location: 'a.png', bytes: () => stripes([0, 7]) };
  const values = async () => (await summarizeMasks([mask], options)).get(mask)?.values;
  assert.deepEqual(await values(), [0, 7]);
  const folder = path.join(options.cacheDirectory, maskSummaryFolder);
  const file = path.join(folder, ...(await readdir(folder)));
  const line = await readFile(file, 'utf8');
  await writeFile(file, line.replace('[0,7]', '[0,8]'));
  assert.deepEqual(await values(), [0, 8]);
  await writeFile(file, line.slice(0, -9));
  assert.deepEqual(await values(), [0, 7]);
});

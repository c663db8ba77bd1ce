import assert from 'node:assert/strict';
import path from 'node:path';
import { after, test } from 'node:test';
import { type Annotations, packAnnotations } from '@thaw/common/labels/annotations.ts';
import { tagSet } from '@thaw/common/labels/label.ts';
import { aPreparedJob } from '@thaw/coordinator/testing/a-prepared-job.ts';
import { aStage } from '@thaw/coordinator/testing/builders.ts';
import sharp from 'sharp';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { byteTokenizer } from '../../test/support/fixtures/tiny-texts.ts';
import { previewPage } from './preview-page.ts';

const dataRoot = await temporaryFolder({ after });
await sharp({ create: { width: 4, height: 4, channels: 3, background: 'black' } }).toFile(path.join(dataRoot, 'a.png'));
await writeFiles(dataRoot, {
  'torn.png': 'no picture',
  'tokenizer.json': JSON.stringify(byteTokenizer()),
  'config.json': '{}',
  row: new Uint8Array(Int32Array.of(...Buffer.from('Hi!'), -1).buffer),
});
const tokenizer = { tokenizer: path.join(dataRoot, 'tokenizer.json'), config: path.join(dataRoot, 'config.json') };
const { job, manifest } = aPreparedJob({ stages: [aStage()] });

/** Samples that are called by their numbers. */
function aSet(paths: readonly string[], more: object = {}) {
  return { ids: paths.map((_, i) => `${i}`), paths, labels: paths.map((_, i) => i % 2), byteLengths: [], ...more };
}

function preview(changes: object, train: object, classes = ['cat', 'dog'], validation = train): Promise<string> {
  const sets = { train, validation, test: validation };
  return previewPage({
    job: { ...job, ...changes },
    manifest: { ...manifest, classes, sets },
    dataRoot,
    tokenizer,
  } as never);
}

/** The id and the label of each card of a set. */
function cardsOf(page: string, set: string): string[] {
  const [section = ''] = new RegExp(`<section id="${set}".*?</section>`, 's').exec(page) ?? [];
  return [...section.matchAll(/<b>(.*?)<\/b><\/p><p class="file">(.*?)</g)].map(([, label, id]) => `${id} ${label}`);
}

test('the data preview shows two augmented versions of each selected training image', async () => {
  const data = { ...job.data, views: 8, augment: [{ kind: 'flip', horizontal: true, vertical: false }] };
  const page = await preview({ data }, aSet(Array(36).fill('a.png')), undefined, aSet(['a.png', 'torn.png']));
  const everyThird = Array.from({ length: 12 }, (_, i) => `${3 * i} ${i % 2 ? 'dog' : 'cat'}`);
  assert.deepEqual(
    cardsOf(page, 'train'),
    everyThird.flatMap((card) => [card, card]),
  );
  assert.deepEqual(cardsOf(page, 'validation'), ['0 cat', '1 ']);
  assert.match(page, /36 images;[^<]* 2 of its 2 .*2 images;[^,<]*</s);
  assert.equal(page.match(/<img src="data:image\/jpeg;base64,/g)?.length, 24 + 1);
  assert.match(page, /<div class="picture"><span>[^<]+<\/span>/);
});

const box = (label: number) => ({ label, edges: [0, 0, 4, 4], isIgnored: false }) as const;
const size = { width: 4, height: 4 };
const mask = { kind: 'mask', width: 2, height: 2, classes: Uint8Array.of(0, 2, 2, 255) } as const;
const names = ['background', 'cat', 'dog'];
const imageIn = (page: string) => /base64,([^"]+)/.exec(page)?.[1];

for (const [task, regions, words, isMarked] of [
  ['imageTagging', tagSet([1, 2]), 'cat, dog', false],
  ['imageTagging', tagSet([]), 'no label', false],
  ['objectDetection', { kind: 'boxes', ...size, boxes: [box(2), box(1), box(2)] }, 'dog, cat', true],
  ['semanticSegmentation', { kind: 'mask', ...size, mask }, 'dog', true],
] satisfies [string, Annotations, string, boolean][]) {
  test(`the ${task} preview has the caption "${words}", and its image is ${isMarked ? '' : 'not '}annotated`, async () => {
    const page = await preview({ task }, aSet(['a.png'], { regions: [packAnnotations(regions)] }), names);
    assert.deepEqual(cardsOf(page, 'train'), [`0 ${words}`]);
    assert.equal(imageIn(page) !== imageIn(await preview({}, aSet(['a.png']))), isMarked);
  });
}

test('the preview of a regression sample has its target value as the caption', async () => {
  const page = await preview({ task: 'regression' }, aSet(['a.png'], { labels: [2.5] }), []);
  assert.deepEqual(cardsOf(page, 'train'), ['0 2.5']);
});

const answer = (...right: string[]) => ({ kind: 'answer', width: 4, height: 1, first: 0, last: 0, right }) as const;
const row = { width: 4, height: 1 };
const learned = { kind: 'mask', ...row, mask: { kind: 'mask', ...row, classes: Uint8Array.of(0, 0, 1, 0) } } as const;

for (const [task, regions, quote, words] of [
  ['languageModeling', undefined, 'Hi!', ''],
  ['questionAnswering', answer('Ada', 'she'), 'Hi!', 'Ada'],
  ['questionAnswering', answer(), 'Hi!', 'no answer'],
  ['chat', learned, 'Hi<mark>!</mark>', 'loss on 1 of 3 tokens'],
] satisfies [string, Annotations | undefined, string, string][]) {
  test(`the data preview of a ${task} job shows a sample's text with the caption "${words}"`, async () => {
    const model = { ...job.model, preprocessing: { tokens: 4, ...(task === 'chat' && { chat: { end: null } }) } };
    const page = await preview({ task, model }, aSet(['row'], regions && { regions: [packAnnotations(regions)] }));
    assert.deepEqual(cardsOf(page, 'train'), [`0 ${words}`]);
    assert.equal(/<blockquote>(.*?)<\/blockquote>/.exec(page)?.[1], quote);
  });
}

test('the data preview shows each image once if the job uses a single view per sample', async () => {
  const data = { ...job.data, views: 1, augment: [{ kind: 'flip', horizontal: true, vertical: false }] };
  const page = await preview({ data }, aSet(['a.png']));
  assert.deepEqual(cardsOf(page, 'train'), ['0 cat']);
  assert.match(page, / 1 of its 1 /);
});

test('the data preview shows each image once if the job has no augmentation', async () => {
  const page = await preview(
    { data: { ...job.data, views: 8, augment: [] } },
    aSet(['a.png', 'a.png']),
    undefined,
    aSet(['a.png']),
  );
  assert.match(page, />Training<.*>2 images; here are some\.<.*>Validation<.*>1 image; here are some\.</s);
  assert.deepEqual(cardsOf(page, 'train'), ['0 cat', '1 dog']);
  assert.match(page, /class="mistakes large"/);
  assert.doesNotMatch(page, /<mark>|\.talks/);
});

test('the data preview of a chat job explains that only the highlighted tokens are trained on', async () => {
  const model = { ...job.model, preprocessing: { tokens: 4, chat: { end: null } } };
  const page = await preview({ task: 'chat', model }, aSet(['row'], { regions: [packAnnotations(learned)] }));
  assert.match(
    page,
    /\.talks blockquote.*only <mark>these<\/mark>.*>1 sequence; here are some\.<.*class="mistakes talks"/s,
  );
});

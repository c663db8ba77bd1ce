import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, it } from 'node:test';
import { viewedBytesMax } from '@thaw/common/data/sample-file.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { openTokenizer, padOrTruncate } from '@thaw/tasks/modalities/texts/tokenize.ts';
import { wordsIn } from '@thaw/tasks/modalities/texts/word-segmentation.ts';
import sharp from 'sharp';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { writeTinyTexts } from '../../../../test/support/fixtures/tiny-texts.ts';
import { makeThumbnails } from './thumbnails.ts';

const folder = await temporaryFolder({ after });

/** Noise is the worst that a JPEG can be asked to hold. */
async function write(name: string, width: number, height: number): Promise<void> {
  const noise = sharp(randomBytes(width * height * 3), { raw: { width, height, channels: 3 } });
  await writeFile(path.join(folder, name), await noise.png().toBuffer());
}

const shown = (...paths: string[]) => paths.map((path) => ({ path }));

it('thumbnails are JPEGs of bounded size, and are never upscaled', async () => {
  await write('large.png', 900, 300);
  await write('small.png', 28, 20);
  const thumbnails = await makeThumbnails(shown('large.png', path.join(folder, 'small.png')), {
    root: folder,
    modality: imageModality,
  });
  const sizes = thumbnails.map((one) => (one.kind === 'made' ? [one.width, one.height] : one));
  assert.deepEqual(sizes, [
    [192, 64],
    [28, 20],
  ]);
  for (const one of thumbnails) {
    assert.ok(one.kind === 'made' && one.jpeg.length <= 24 * 1024);
    assert.equal((await sharp(one.jpeg).metadata()).format, 'jpeg');
  }
});

it('thumbnail quality is lowered for an image that compresses poorly', async () => {
  await write('noise.png', 400, 400);
  const [noise] = await makeThumbnails(shown('noise.png'), { root: folder, modality: imageModality });
  assert.ok(noise?.kind === 'made' && noise.jpeg.length <= 24 * 1024, JSON.stringify(noise));
});

it('a failed thumbnail reports its reason, and the other thumbnails are still created', async () => {
  await writeFile(path.join(folder, 'text.png'), 'no picture');
  await write('good.png', 10, 10);
  const kinds = await makeThumbnails(shown('gone.png', 'text.png', '.', 'good.png'), {
    root: folder,
    modality: imageModality,
  });
  const reasons = kinds.map((one) => (one.kind === 'none' ? one.reason : 'a picture'));
  assert.match(reasons[0] ?? '', /no longer exists/);
  assert.match(reasons[1] ?? '', /unsupported image format/);
  assert.match(reasons[2] ?? '', /EISDIR/);
  assert.equal(reasons[3], 'a picture');
});

it("a text sample's preview is decoded from its token range in a file, and truncated at 600 characters", async () => {
  await writeTinyTexts(folder);
  const files = ['tokenizer.json', 'tokenizer_config.json'].map((name) => path.join(folder, 'gpt', name));
  const tokenizer = { tokenizer: files[0] as string, config: files[1] as string };
  const { encode } = await openTokenizer(tokenizer);
  const row = (text: string) => Buffer.from(padOrTruncate(encode(text), 700).buffer);
  await writeFile(path.join(folder, 'rows'), Buffer.concat([row('first'), row('<b>Grüße</b>'), row('x'.repeat(650))]));
  const piece = (index: number) => ({ path: 'rows', piece: { offset: index * 2800, bytes: 2800 } });
  const settings = { tokens: 700, tokenizer };
  const found = await makeThumbnails([piece(1), piece(2)], { root: folder, modality: textModality, settings });
  assert.deepEqual(found, [
    { kind: 'quoted', text: '<b>Grüße</b>' },
    { kind: 'quoted', text: `${'x'.repeat(600)}…` },
  ]);
});

it('an answer is highlighted at its labeled position, not at an earlier occurrence of the same string', async () => {
  const text = 'In 1998 there were 9 of them, and 9 came.';
  const words = wordsIn(text).map((word, i) => ({ ...word, token: 5 + i, tokens: 1 }));
  const window = { question: 'How many came?', text, start: 0, words, index: 0, count: 1, mayLack: true };
  const marked = async (right: string, start: number) => {
    const token = words.find((word) => word.end > start)?.token ?? 0;
    const index = right === '' ? { first: 0, last: 0 } : { first: token, last: token };
    const regions = { kind: 'answer', width: 32, height: 1, ...index, right: [right], window } as const;
    const asked = [{ path: 'rows', marked: [{ regions, isTruth: true }] }];
    const [found] = await makeThumbnails(asked, { root: folder, modality: textModality });
    return found?.kind === 'asked' ? [found.before, found.found, found.after] : found;
  };
  assert.deepEqual(await marked('9', text.lastIndexOf('9')), [text.slice(0, 34), '9', ' came.']);
  assert.deepEqual(await marked('98', 5), ['In 19', '98', text.slice(7)]);
  assert.deepEqual(await marked('', 0), ['', '', text]);
  assert.deepEqual(await marked('I', 0), ['', 'I', text.slice(1)]);
  assert.deepEqual(await marked('came', 8), ['In 1998 ', 'there', text.slice(13)], 'the label goes before the letters');
});

it('thumbnail creation reads a remote image by byte range and skips oversized files', async () => {
  await write('far.png', 5, 3);
  const asked: object[] = [];
  const read = (index: object) => {
    asked.push(index);
    return readFile(path.join(folder, 'far.png'));
  };
  const [far] = await makeThumbnails([{ path: 'a.tar', piece: { offset: 512, bytes: 9 } }], {
    root: '/',
    modality: imageModality,
    remote: { read },
  });
  assert.deepEqual([far?.kind === 'made' && far.width, asked], [5, [{ path: 'a.tar', offset: 512, bytes: 9 }]]);
  await truncate(path.join(folder, 'far.png'), viewedBytesMax + 1);
  const [large] = await makeThumbnails(shown('far.png'), { root: folder, modality: imageModality });
  assert.ok(large?.kind === 'none');
  assert.match(large.reason, new RegExp(` ${viewedBytesMax + 1} bytes; .* ${viewedBytesMax}$`));
});

it("annotations are drawn on an image's thumbnail", async () => {
  await write('marked.png', 16, 16);
  const boxes = [{ label: 0, edges: [2, 2, 12, 12], isIgnored: false }] as const;
  const marked = [{ regions: { kind: 'boxes', width: 16, height: 16, boxes }, isTruth: true }] as const;
  const files = [{ path: 'marked.png' }, { path: 'marked.png', marked }];
  const [plain, drawn] = await makeThumbnails(files, { root: folder, modality: imageModality, names: ['cat'] });
  assert.ok(plain?.kind === 'made' && drawn?.kind === 'made');
  assert.notDeepEqual(drawn.jpeg, plain.jpeg);
});

it("a thumbnail decoder receives either the file's bytes or the file's path, whichever it needs", async () => {
  await writeFile(path.join(folder, 'any'), 'abc');
  const given: unknown[] = [];
  const thumbnail = async (sample: unknown) => {
    given.push(Buffer.isBuffer(sample) ? sample.toString() : sample);
    return { jpeg: new Uint8Array(), width: 1, height: 1 };
  };
  const drawOverlays = async (bytes: Uint8Array, _marks: unknown, names: readonly string[]) =>
    Buffer.from(`${Buffer.from(bytes)} ${names}`);
  const quote = () => assert.fail('a whole file is no row');
  for (const modality of [
    { thumbnail, drawOverlays, quote },
    { thumbnail, opensFiles: true },
  ]) {
    await makeThumbnails([{ path: 'any', marked: [] }], { root: folder, modality: modality as never, names: ['cat'] });
  }
  assert.deepEqual(given, ['abc cat', path.join(folder, 'any')]);
});

it('an emoji counts as one character toward the length limit of a text preview', async () => {
  await writeFile(path.join(folder, 'row'), 'a');
  const text = '😀'.repeat(600);
  const modality = { ...textModality, quote: async () => text };
  const found = await makeThumbnails([{ path: 'row', piece: { offset: 0, bytes: 1 } }], { root: folder, modality });
  assert.deepEqual(found, [{ kind: 'quoted', text }]);
});

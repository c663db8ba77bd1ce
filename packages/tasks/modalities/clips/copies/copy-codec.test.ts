import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { DecodingShell } from '../../ffmpeg/decoding-shell.ts';
import { colorSpaceOf } from './color-space.ts';
import { decodeCopy, encodeCopy } from './copy-codec.ts';
import { defaultCopyRecipe as recipe } from './copy-recipe.ts';

const stored = { width: 48, height: 48, resize: 'squash', sampling: 'uniform', frames: 2, segments: 1 } as const;
const header = { grid: { views: 1, hop: 0, stride: 1 }, aspectRatio: 1, colors: colorSpaceOf(''), transfer: null };
const content = { header, stored, pixels: new Uint8Array(48 * 48 * 4).fill(100), bytes: 4096, recipe };
const copy = await encodeCopy(content);

const outcomeOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'no error',
    (thrown: unknown) => (thrown instanceof BadSample ? 'a bad sample' : "the machine's error"),
  );

for (const [verb, work] of [
  ['encodes', () => encodeCopy(content)],
  ['decodes', () => decodeCopy(copy, stored, recipe)],
] as const) {
  for (const [when, crashes, expected] of [
    ['one clip', (options: string) => /48x|48:48|w=48/.test(options), 'a bad sample'],
    ['any clip', () => true, "the machine's error"],
    ['its first clip only', (_: string, run: number) => run === 0, 'no error'],
  ] as const) {
    test(`an ffmpeg that crashes when it ${verb} ${when} causes ${expected}`, async (context) => {
      const { run } = DecodingShell.prototype;
      let runs = 0;
      context.mock.method(DecodingShell.prototype, 'run', function (this: DecodingShell, options: string[]) {
        return crashes(options.join(' '), runs++) ? Promise.reject(new BadSample('crashed')) : run.call(this, options);
      });
      assert.equal(await outcomeOf(work()), expected);
    });
  }
}

test('a clip that does not fit in its copy is a bad sample', async () => {
  const pixels = content.pixels.map((_, i) => (i * i * 7919) % 251);
  await assert.rejects(encodeCopy({ ...content, pixels, bytes: JSON.stringify(header).length + 20 }), BadSample);
});

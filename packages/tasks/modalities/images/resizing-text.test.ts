import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resizeSnippets, resizingText } from './resizing-text.ts';
import { pixelPresets } from './settings.ts';

const size = { ...pixelPresets.unit, height: 90, width: 120 };

for (const [resize, cropFraction, pil, keras] of [
  ['squash', undefined, 'image.resize((120, 90), Image.BICUBIC, reducing_gap=2)', 'interpolation="bicubic")'],
  [
    'crop',
    undefined,
    'ImageOps.fit(image, (120, 90), Image.BICUBIC)`',
    'interpolation="bicubic", keep_aspect_ratio=True)',
  ],
  ['crop', 0.9, 'ImageOps.fit(image, (133, 100), Image.BICUBIC).crop((7, 5, 127, 95))', null],
  ['pad', undefined, 'ImageOps.pad(image, (120, 90), Image.BICUBIC)', null],
] as const) {
  test(`the PIL and Keras code examples match resize mode ${resize} (crop fraction: ${cropFraction ?? 'whole'})`, () => {
    const text = resizingText({ ...size, resize, cropFraction });
    assert.ok(text.includes(pil), text);
    assert.equal(text.includes('load_img(file, target_size=(90, 120), '), keras !== null);
    if (keras) assert.ok(text.includes(keras), text);
  });
}

test('the resize code example for the sharp library matches each resize mode and crop fraction', () => {
  const callsOf = (resize: 'squash' | 'crop' | 'pad', cropFraction?: number) =>
    resizeSnippets({ ...size, resize, cropFraction });
  assert.equal(callsOf('squash', 0.87).sharp, ".resize(120, 90, { fit: 'fill', kernel: 'cubic' })");
  assert.equal(callsOf('pad').sharp, ".resize(120, 90, { fit: 'contain', kernel: 'cubic' })");
  assert.equal(callsOf('crop').sharp, ".resize(120, 90, { fit: 'cover', kernel: 'cubic' })");
  assert.deepEqual(callsOf('crop', 0.87), {
    pil: 'ImageOps.fit(image, (137, 103), Image.BICUBIC).crop((9, 7, 129, 97))',
    sharp: ".resize(137, 103, { fit: 'cover', kernel: 'cubic' }).extract({ left: 9, top: 7, width: 120, height: 90 })",
  });
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explainFailure, firstErrorOf } from './ffmpeg-cli.ts';

test("the first specific error message is extracted from ffmpeg's log, without its prefixes", () => {
  const said = [
    '[error] ',
    '[fatal] At least one output file must be specified',
    '[in#0 @ 0x5f] [mov @ 0x6a] [fatal] Error opening input: End of file \r',
    '[error] later',
  ];
  assert.equal(firstErrorOf(said.join('\n')), 'End of file');
});

test('an ffmpeg error is explained, with the timestamp of the corruption if known', () => {
  const noVideo = 'Invalid data found when processing input';
  for (const [words, second, meaning] of [
    ['moov atom not found', 3, 'truncated'],
    [noVideo, undefined, 'not a video'],
    ['Invalid NAL unit size', undefined, 'corrupt:'],
    ['Invalid NAL unit size', 75, 'corrupt near 1:15:'],
  ] as const) {
    assert.match(explainFailure(`[error] ${words}`, second), new RegExp(`${meaning}.* \\(${words}\\)$`));
  }
  assert.equal(explainFailure('[info] all is well', 3), '');
});

test('ffmpeg errors such as "Out of memory" or "Unknown codec" are not reported as file corruption', () => {
  for (const words of [
    ...['Could not allocate a frame', 'Out of memory', 'get_buffer() failed', 'Unsupported profile'],
    ...['Unknown codec', 'Not yet implemented', 'Encrypted stream'],
  ]) {
    assert.equal(explainFailure(`[error] ${words}`, 3), words);
  }
});

test('frames above the pixel limit are not reported as file corruption', () => {
  const log = '[error] Picture size 9216x4608 exceeds specified max pixel count 40000000, see the documentation';
  assert.match(explainFailure(log), /^frames of 9216x4608 pixels exceed the pixel limit of 40000000: downscale/);
});

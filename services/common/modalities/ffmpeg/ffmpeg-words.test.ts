import assert from 'node:assert/strict';
import { test } from 'node:test';
import { faultIn, saidOf } from './ffmpeg-words.ts';

test('the first complaint that says something is taken, without its addresses', () => {
  const said = [
    '[error] ',
    '[fatal] At least one output file must be specified',
    '[in#0 @ 0x5f] [mov @ 0x6a] [fatal] Error opening input: End of file \r',
    '[error] later',
  ];
  assert.equal(saidOf(said.join('\n')), 'End of file');
});

test('a complaint is explained to the owner of the file, with the place of the damage where that is known', () => {
  const noVideo = 'Invalid data found when processing input';
  for (const [words, second, meaning] of [
    ['moov atom not found', 3, 'it is cut short: copy it again'],
    [noVideo, undefined, 'it is no video, or its beginning is damaged'],
    ['Invalid NAL unit size', undefined, 'it is damaged: copy it again'],
    ['Invalid NAL unit size', 75, 'it is damaged near 1:15: copy it again'],
  ] as const) {
    assert.equal(faultIn(`[error] ${words}`, second), `${meaning} (${words})`);
  }
  assert.equal(faultIn('[info] all is well', 3), '');
});

test('what another copy would not mend is not called damage', () => {
  for (const words of [
    ...['Could not allocate a frame', 'Out of memory', 'get_buffer() failed', 'Unsupported profile'],
    ...['Unknown codec', 'Not yet implemented', 'Encrypted stream'],
  ]) {
    assert.equal(faultIn(`[error] ${words}`, 3), words);
  }
});

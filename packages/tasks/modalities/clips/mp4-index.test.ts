// Tests with MP4 indexes built box by box, per ISO/IEC 14496-12.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withReader } from '../read-content.ts';
import { findMoovBox, trackSeconds, videoTrack } from './mp4-index.ts';

function words(...values: number[]): Buffer {
  const bytes = Buffer.alloc(4 * values.length);
  for (const [i, value] of values.entries()) bytes.writeUInt32BE(value, 4 * i);
  return bytes;
}

function box(type: string, ...parts: Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([words(8 + content.length), Buffer.from(type), content]);
}

const table = (type: string, ...rows: number[][]): Buffer => box(type, words(0, rows.length, ...rows.flat()));

/**
 * A track of six frames with 10 to 15 bytes. Two last a second and four last half a second; the first and fourth are
 * keyframes; chunks hold one, one, two and two frames. A long track uses 64-bit fields.
 */
function aFilm(isLong: boolean, { codecs = ['avc1'], handler = 'vide', edits = [] as number[][] } = {}): Buffer {
  const settings = box('avcC', Buffer.of(1, 0, 0, 0, 0xfd));
  const chunks = [100, 200, 300, 400];
  const samples = box(
    'stbl',
    box('stsd', words(0, codecs.length), ...codecs.map((codec) => box(codec, Buffer.alloc(78), settings))),
    table('stts', [2, 10], [4, 5]),
    table('stss', [1], [4]),
    table('stsc', [1, 1, 1], [3, 2, 1]),
    box('stsz', words(0, 0, 6, 10, 11, 12, 13, 14, 15)),
    isLong ? table('co64', ...chunks.map((at) => [1, at])) : table('stco', ...chunks.map((at) => [at])),
  );
  const header = box('mdhd', isLong ? words(1 << 24, 0, 0, 0, 0, 10) : words(0, 0, 0, 10));
  const media = box('mdia', header, box('hdlr', words(0, 0), Buffer.from(handler)), box('minf', samples));
  return box('trak', ...(edits.length > 0 ? [box('edts', table('elst', ...edits))] : []), media);
}

for (const isLong of [false, true]) {
  test(`the MP4 index lists each frame's offset, size, time and keyframe flag in a ${isLong ? 'long' : 'short'} track`, () => {
    const track = videoTrack(aFilm(isLong));
    assert.equal(track?.lengthBytes, 2);
    assert.deepEqual(
      track?.frames.map(({ position, bytes, seconds, isKey }) => [
        position - (isLong ? 2 ** 32 : 0),
        bytes,
        seconds,
        isKey,
      ]),
      [
        [100, 10, 0, true],
        [200, 11, 1, false],
        [300, 12, 2, false],
        [312, 13, 2.5, true],
        [400, 14, 3, false],
        [414, 15, 3.5, false],
      ],
    );
    assert.equal(trackSeconds(aFilm(isLong)), 4);
  });
}

test('an MP4 edit list shifts the frame timestamps of its track', () => {
  const edited = (...edits: number[][]): Buffer =>
    Buffer.concat([box('mvhd', words(0, 0, 0, 100)), aFilm(false, { edits }), aFilm(false, { handler: 'soun' })]);
  const [delay, fromOneSecond] = [
    [50, 2 ** 32 - 1, 1],
    [200, 10, 1],
  ];
  const movie = edited(delay, fromOneSecond);
  assert.deepEqual(
    videoTrack(movie)?.frames.map(({ seconds }) => seconds),
    [-0.5, 0.5, 1.5, 2, 2.5, 3],
  );
  assert.equal(trackSeconds(movie), 2.5);
  const silent = Buffer.concat([box('mvhd', words(0, 0, 0, 100)), aFilm(false, { edits: [delay, [200, 5, 1]] })]);
  assert.deepEqual(
    [trackSeconds(silent), videoTrack(silent)?.frames[1]?.seconds],
    [2, 0],
    'time starts at the first frame',
  );
  assert.equal(videoTrack(edited(fromOneSecond, fromOneSecond)), null);
});

test('a duration is read from an MP4 index only if the file is unfragmented and has one video track', () => {
  const [film, sound] = [aFilm(false), aFilm(false, { handler: 'soun' })];
  const movies = [[sound, film], [film, box('mvex')], [film, film], [sound]];
  assert.deepEqual(
    movies.map((boxes) => trackSeconds(Buffer.concat(boxes))),
    [4, null, null, null],
  );
});

test('the MP4 moov box is found even after a box with a 64-bit size', async () => {
  const large = Buffer.concat([words(1), Buffer.from('mdat'), words(0, 20, 7)]);
  const film = aFilm(false);
  assert.deepEqual(await withReader(Buffer.concat([box('ftyp'), large, box('moov', film)]), findMoovBox), film);
  assert.equal(await withReader(large, findMoovBox), null);
  await assert.rejects(withReader(words(7, 0, 0, 0), findMoovBox), new RangeError('found a box of 7 bytes'));
});

test('the MP4 index reader returns the contents of the moov box, up to a limit of 16 MiB', async () => {
  const film = aFilm(false);
  assert.deepEqual(
    await withReader(Buffer.concat([box('moov', film), box('mdat', words(1, 2, 3))]), findMoovBox),
    film,
  );
  assert.equal(await withReader(Buffer.concat([words(2 ** 24 + 1), Buffer.from('moov'), film]), findMoovBox), null);
});

test('the MP4 index reader accepts a file only if it has exactly one video track, encoded as H.264', () => {
  const [film, sound] = [aFilm(false), aFilm(false, { handler: 'soun' })];
  const untilTheEnd = Buffer.concat([words(0), film.subarray(4)]);
  for (const [what, tracks, isKnown] of [
    ['behind sound', [sound, film], true],
    ['in a last box without a size', [sound, untilTheEnd], true],
    ['with in-band parameter sets', [aFilm(false, { codecs: ['avc3'] })], true],
    ['sound alone', [sound], false],
    ['two films', [film, film], false],
    ['two descriptions', [aFilm(false, { codecs: ['avc1', 'avc3'] })], false],
    ['HEVC', [aFilm(false, { codecs: ['hvc1'] })], false],
  ] as const) {
    assert.equal(videoTrack(Buffer.concat(tracks)) !== null, isKnown, what);
  }
});

test('a 64-bit box size smaller than the box header is rejected', () => {
  for (const size of [0, 15]) {
    assert.throws(() => videoTrack(Buffer.concat([words(1), Buffer.from('free'), words(0, size)])), RangeError);
  }
});

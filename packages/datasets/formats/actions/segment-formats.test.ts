// The same action segments give the same labels in every supported format.

import assert from 'node:assert/strict';
import path from 'node:path';
import { after, test } from 'node:test';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import { folderWith, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { loadSegments } from './testing/load-segments.ts';

interface Segment {
  readonly video: string;
  readonly name: string;
  readonly start: number;
  readonly end: number;
}

const seconds = { 'a.mp4': 20, 'b 2.mp4': 12 };
const videos = Object.keys(seconds);
const framesPerSecond = 8;

/** Segments that begin and end with a frame. */
const someSegments = fc.array(
  fc
    .record({
      video: fc.constantFrom(...videos),
      name: fc.constantFrom('run', 'jump, high', 'say "hi"', 'Läuft'),
      first: fc.integer({ min: 0, max: 90 }),
      frames: fc.integer({ min: 1, max: 96 }),
    })
    .map(({ video, name, first, frames }): Segment => {
      return { video, name, start: first / framesPerSecond, end: Math.min(96, first + frames) / framesPerSecond };
    }),
  { minLength: 1, maxLength: 8 },
);

const quoted = (value: string | number): string => `"${String(value).replaceAll('"', '""')}"`;
const of = (video: string, segments: readonly Segment[]) => segments.filter((one) => one.video === video);

/** A Label Studio task; `result` converts each segment. */
const tasks = (segments: readonly Segment[], data: object, result: (segment: Segment) => object): string =>
  JSON.stringify(
    videos.map((video, id) => ({
      id,
      data: { video: `/data/upload/1/0a1b2c3d-${encodeURIComponent(video)}`, ...data },
      annotations: [{ was_cancelled: true, result: [] }, { result: of(video, segments).map(result) }],
    })),
  );

const forms: Readonly<Record<string, (segments: readonly Segment[]) => string>> = {
  'list.csv': (segments) =>
    [
      ...['path,start,end,label', ...videos.map((video) => `${video},,,`)],
      ...segments.map(({ video, name, start, end }) => [video, start, end, name].map(quoted).join(',')),
    ].join('\n'),
  'list.jsonl': (segments) =>
    [
      ...videos.map((path) => ({ path, start: '', end: '', label: '' })),
      ...segments.map(({ video, name, ...times }) => ({ path: video, ...times, label: name })),
    ]
      .map((one) => JSON.stringify(one))
      .join('\n'),
  'frames.json': (segments) =>
    tasks(segments, { fps: framesPerSecond }, ({ name, start, end }) => ({
      type: 'timelinelabels',
      value: {
        ranges: [{ start: start * framesPerSecond + 1, end: end * framesPerSecond }],
        timelinelabels: [name],
      },
    })),
  'sound.json': (segments) =>
    tasks(segments, {}, ({ name, start, end }) => ({
      type: 'labels',
      original_length: 20,
      value: { start, end, channel: 0, labels: [name] },
    })),
  'min.json': (segments) =>
    JSON.stringify(
      videos.map((video) => ({
        video,
        id: 1,
        annotator: 1,
        tricks: of(video, segments).map(({ name, start, end }) => ({ start, end, channel: 0, labels: [name] })),
      })),
    ),
  'database.json': (segments) =>
    JSON.stringify({
      version: '1.3',
      database: Object.fromEntries(
        videos.map((video) => [
          video.replace('.mp4', ''),
          {
            subset: 'training',
            duration: 99,
            annotations: of(video, segments).map(({ name, start, end }) => ({ segment: [start, end], label: name })),
          },
        ]),
      ),
    }),
  // One observation of two videos with continuous times. Videos without events are absent.
  'boris.tsv': (segments) => {
    const source = [`player #1:${videos.join(';')}`, Object.values(seconds).join(';')];
    const header = 'Observation id\tSource\tMedia duration (s)\tTime offset (s)\tSubject\tBehavior\tBehavior type';
    const rows = segments.map(({ video, name, ...times }) => {
      const [start, end] = [times.start, times.end].map((time) => time + 5 + (video === videos[0] ? 0 : 20));
      return ['one', ...source, '5.0', 'No focal subject', quoted(name), 'STATE', start, end, `/home/me/${video}`];
    });
    const point = ['one', ...source, '5.0', 'No focal subject', 'blink', 'POINT', 7, 7, videos[0]];
    return [[header, 'Start (s)', 'Stop (s)', 'Media file name'], ...rows, point]
      .map((row) => row.join('\t'))
      .join('\n');
  },
};

const folder = await folderWith({ after }, Object.fromEntries(videos.map((video) => [video, ''])));
// Only the annotation files are compared here; other tests read video headers.
const ofLength = {
  ...clipModality,
  secondsOf: async (file: string) => seconds[path.basename(file) as keyof typeof seconds],
};

for (const [name, written] of Object.entries(forms)) {
  test(`segments round-trip through ${name}`, async () => {
    await fc.assert(
      fc.asyncProperty(someSegments, async (segments) => {
        await writeFiles(folder, { [name]: written(segments) });
        const { lines, column } = await loadSegments(path.join(folder, name), { of: ofLength });
        const ofSegments = segments.map(({ video, name, start, end }) => `${video} ${name} ${start}-${end}`);
        const quiet = name === 'boris.tsv' ? [] : videos.filter((video) => of(video, segments).length === 0);
        assert.deepEqual([...lines].sort(), [...new Set(ofSegments), ...quiet].sort());
        assert.deepEqual(column.misplaced, []);
      }),
      { numRuns: 30 },
    );
  });
}

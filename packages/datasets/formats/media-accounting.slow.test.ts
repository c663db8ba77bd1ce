// Properties of the annotation, action and tar formats: a tool's export gives no warning, anything added to it is
// reported until data.ignore lists it, and every sample is read or counted.

import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import sharp from 'sharp';
import { fc } from '../../../test/support/fast-check.ts';
import { type TarFiles, tarFile } from '../../../test/support/fixtures/tar-file.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { listSamplesAt } from '../list-samples.ts';
import { assertMessages } from '../testing/assert-messages.ts';
import { InputLedger } from './accounting/input-ledger.ts';
import { photograph } from './annotations/testing/load-images.ts';

const size = { width: 20, height: 10 };
const image = await photograph(size);
const mask = await sharp(Buffer.alloc(200).fill(1, 100), { raw: { ...size, channels: 1 } })
  .png()
  .toBuffer();

interface Sample {
  readonly id: string;
  /** A number of the label, or text that makes the label invalid. */
  readonly value: number | string;
}

/** Returns the unknown field for one of a format's levels of nesting; empty for the other levels. */
type Extra = (level: number) => Record<string, string>;

interface Format {
  readonly labels: 'boxes' | 'masks' | 'moments' | 'classes';
  readonly levels: number;
  /** Whether an invalid label makes the whole file invalid. */
  readonly isStrict?: boolean;
  write(samples: readonly Sample[], extra: Extra): TarFiles;
}

const json = JSON.stringify;
const each = (samples: readonly Sample[], files: (sample: Sample) => TarFiles): TarFiles =>
  Object.assign({}, ...samples.map(files));
const csv = (rows: readonly object[]) => [Object.keys(rows[0] ?? {}), ...rows.map(Object.values)].join('\n');
const xml = (fields: object) =>
  Object.entries(fields)
    .map(([tag, content]) => `<${tag}>${content}</${tag}>`)
    .join('');
const attributes = (fields: object) =>
  Object.entries(fields)
    .map(([name, value]) => ` ${name}="${value}"`)
    .join('');

const formats: Readonly<Record<string, Format>> = {
  COCO: {
    labels: 'boxes',
    levels: 5,
    write: (samples, extra) => ({
      'README.roboflow.txt': '',
      'annotations/captions_all.json': '{}',
      'annotations/instances_all.json': json({
        info: { year: 2020 },
        licenses: [{ id: 1 }],
        ...extra(0),
        images: samples.map(({ id }) => ({ id, file_name: `${id}.jpg`, license: 1, date_captured: 0, ...extra(1) })),
        categories: [{ id: 1, name: 'cat', supercategory: '', ...extra(2) }],
        annotations: samples.map(({ id, value }) => ({
          image_id: id,
          category_id: 1,
          bbox: [value, 1, 5, 5],
          attributes: { occluded: false, ...extra(3) },
          ...extra(4),
        })),
      }),
    }),
  },
  'Pascal VOC': {
    labels: 'boxes',
    levels: 3,
    write: (samples, extra) =>
      each(samples, ({ id, value }) => {
        const bndbox = xml({ xmin: value, ymin: 1, xmax: 9, ymax: 9, ...extra(0) });
        const object = xml({ name: 'cat', pose: 'Left', truncated: 1, bndbox, ...extra(1) });
        return {
          [`Annotations/${id}.xml`]: xml({ annotation: xml({ folder: 'a', segmented: 0, object, ...extra(2) }) }),
        };
      }),
  },
  YOLO: {
    labels: 'boxes',
    levels: 1,
    write: (samples, extra) => ({
      'data.yaml': json({ names: ['cat'], nc: 1, roboflow: { version: 1 }, ...extra(0) }),
      'notes.json': '{}',
      'labels.cache': '',
      ...each(samples, ({ id, value }) => ({ [`labels/${id}.txt`]: `0 0.5 0.5 0.2 0.${value}` })),
    }),
  },
  LabelMe: {
    labels: 'boxes',
    levels: 3,
    write: (samples, extra) =>
      each(samples, ({ id, value }) => {
        const shape = {
          label: 'cat',
          shape_type: 'rectangle',
          points: [
            [value, 1],
            [9, 9],
          ],
          flags: extra(0),
          ...extra(1),
        };
        return { [`images/${id}.json`]: json({ version: '5', shapes: [shape], imageData: 'AAAA', ...extra(2) }) };
      }),
  },
  CVAT: {
    labels: 'boxes',
    levels: 5,
    write(samples, extra) {
      const images = samples.map(({ id, value }) => {
        const box = attributes({ label: 'cat', source: 'manual', xtl: value, ytl: 1, xbr: 9, ybr: 9, ...extra(0) });
        const custom = Object.keys(extra(1)).map((name) => `<attribute name="${name}">big</attribute>`);
        return `<image name="${id}.jpg"${attributes(extra(2))}><box${box}>${custom}</box>${xml(extra(3))}</image>`;
      });
      return { 'annotations.xml': xml({ annotations: xml({ version: 1.1, ...extra(4) }) + images.join('') }) };
    },
  },
  'PNG masks': {
    labels: 'masks',
    levels: 0,
    isStrict: true,
    write: (samples) => ({
      'classes.txt': 'background\ncat',
      ...each(samples, ({ id }) => ({ [`masks/${id}.png`]: mask })),
    }),
  },
  'box table': {
    labels: 'boxes',
    levels: 1,
    write: (samples, extra) => ({
      'boxes.csv': csv(
        samples.map(({ id, value }) => ({
          file: `${id}.jpg`,
          class: 'cat',
          x1: value,
          y1: 1,
          x2: 9,
          y2: 9,
          ...extra(0),
        })),
      ),
    }),
  },
  'hub metadata': {
    labels: 'boxes',
    levels: 2,
    write(samples, extra) {
      const lines = samples.map(({ id, value }) =>
        json({
          file_name: `${id}.jpg`,
          objects: { bbox: [[12, 1, value, 5]], category: [0], ...extra(0) },
          ...extra(1),
        }),
      );
      return { 'metadata.jsonl': lines.join('\n') };
    },
  },
  'segment table': {
    labels: 'moments',
    levels: 1,
    write: (samples, extra) => ({
      'all.csv': csv(
        samples.map(({ id, value }) => ({ path: `${id}.mp4`, start: value, end: 9, label: 'run', ...extra(0) })),
      ),
    }),
  },
  BORIS: {
    labels: 'moments',
    levels: 1,
    write: (samples, extra) => ({
      'all.csv': csv(
        samples.map(({ id, value }) => ({
          'Observation id': id,
          'Observation type': 'Media file',
          Source: `player #1:${id}.mp4`,
          'FPS (frame/s)': 25,
          Subject: 'No focal subject',
          Behavior: 'run',
          'Modifier #1': 'None',
          'Behavior type': 'STATE',
          'Start (s)': value,
          'Stop (s)': 9,
          'Duration (s)': 7,
          'Media file name': `${id}.mp4`,
          'Image index start': 'NA',
          ...extra(0),
        })),
      ),
    }),
  },
  ActivityNet: {
    labels: 'moments',
    levels: 3,
    isStrict: true,
    write(samples, extra) {
      const video = {
        subset: 'training',
        resolution: '2x2',
        annotations: [{ segment: ['1', 9], label: 'run', ...extra(0) }],
        ...extra(1),
      };
      return {
        'all.json': json({
          taxonomy: [{}],
          database: Object.fromEntries(samples.map(({ id }) => [id, video])),
          ...extra(2),
        }),
      };
    },
  },
  'Label Studio': {
    labels: 'moments',
    levels: 3,
    write: (samples, extra) => ({
      'all.json': json(
        samples.map(({ id, value }) => ({
          id,
          project: 1,
          data: { video: `/upload/${id}.mp4`, ...extra(0) },
          annotations: [{ result: [{ value: { start: value, end: 9, labels: ['run'], ...extra(1) } }] }],
          ...extra(2),
        })),
      ),
    }),
  },
  'tar shards': {
    labels: 'classes',
    levels: 3,
    write: (samples, extra) => ({
      '0.parquet': '',
      '0_stats.json': '{}',
      '0.tar': tarFile(
        each(samples, ({ id, value }) => ({
          [`${id}.jpg`]: '',
          [`${id}.json`]: `{"label": ${value}, ${json({ key: id, status: 'success', ...size, ...extra(0) }).slice(1)}`,
          ...Object.fromEntries(
            [id, 'other'].flatMap((key, i) => Object.keys(extra(i + 1)).map((name) => [`${key}.${name}`, ''])),
          ),
        })),
      ),
    }),
  },
};

/** Writes the files with the samples' media, and returns a function that lists them. */
async function written(folder: string, { labels }: Format, files: TarFiles, media: readonly Sample[]) {
  const isVideo = labels === 'moments';
  await writeFiles(folder, files);
  if (labels !== 'classes')
    await writeFiles(
      folder,
      each(media, ({ id }) => ({ [isVideo ? `videos/${id}.mp4` : `images/${id}.jpg`]: image })),
    );
  const of = isVideo ? { ...clipModality, secondsOf: async () => 10 } : imageModality;
  const source = isVideo ? path.join(folder, Object.keys(files)[0] ?? '') : folder;
  return async (ignore: readonly string[] = []) => {
    const ledger = new InputLedger({ ignore, skipsRows: true });
    const found = await listSamplesAt(source, 'spec.data.source', { of, labels, ledger, mayMiss: true });
    return { ...found, reported: ledger.entries.filter(({ status }) => status === 'reported').map(({ name }) => name) };
  };
}

for (const [title, format] of Object.entries(formats)) {
  test(`${title}: an unknown field or file causes exactly one warning`, async (context) => {
    const property = fc.asyncProperty(
      fc.stringMatching(/^zq[a-z]{1,8}$/),
      fc.integer({ min: 1, max: 3 }),
      async (name, count) => {
        const samples = Array.from({ length: count }, (_, i) => ({ id: `s${i}`, value: 2 }));
        // Level -1 adds a file, which matters only if the source is a folder.
        for (let level = format.labels === 'moments' ? 0 : -1; level < format.levels; level++) {
          const files = format.write(samples, (at) => (at === level ? { [name]: 'x' } : {}));
          const list = await written(
            await temporaryFolder(context),
            format,
            { ...files, ...(level < 0 && { [`${name}.dat`]: 'x' }) },
            samples,
          );
          const { reported, warnings } = await list();
          assertMessages([...reported, ...warnings], [new RegExp(name), new RegExp(name)]);
          const acknowledged = await list(reported);
          assert.deepEqual([acknowledged.warnings, acknowledged.samples.length], [[], count]);
        }
      },
    );
    await fc.assert(property, { seed: 78, numRuns: 3, endOnFailure: true });
  });

  test(`${title}: every sample is either read or counted as skipped`, async (context) => {
    const state = fc.constantFrom('valid', 'missing', format.isStrict ? 'valid' : 'invalid');
    const property = fc.asyncProperty(fc.array(state, { minLength: 2, maxLength: 6 }), async (states) => {
      const samples = ['valid', ...states].map((one, i) => ({ id: `${i}${one}`, value: one === 'invalid' ? 'x' : 2 }));
      const media = samples.filter(({ id }) => !id.endsWith('missing'));
      const list = await written(
        await temporaryFolder(context),
        format,
        format.write(samples, () => ({})),
        media,
      );
      const { column, reported } = await list();
      assert.equal(column.length + column.missing.length + column.lacking.length, samples.length);
      assert.equal(column.lacking.length + column.misplaced.length + reported.length > 0, states.includes('invalid'));
    });
    await fc.assert(property, { seed: 78, numRuns: 6, endOnFailure: true });
  });
}

// Exported texts and their labels round-trip, whatever the texts contain.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSampleFile } from '@thaw/common/data/sample-file.ts';
import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { charactersIn } from '@thaw/common/text/characters.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { wordsIn } from '@thaw/tasks/modalities/texts/word-segmentation.ts';
import { parse } from 'csv-parse/sync';
import { fc } from '../../../test/support/fast-check.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { listWithExtraction } from '../extracted-samples.ts';
import { listSamplesAt } from '../list-samples.ts';
import { writersOf } from './formats.ts';
import type { SuggestedSample, WrittenFile } from './label-writer.ts';

const characters = [
  'Ada',
  'x7',
  'é',
  'New York',
  '🦊',
  '"',
  "'",
  '&',
  '<b>',
  ',',
  ';',
  '=1+1',
  '-',
  '+',
  '@',
  '#',
  '{',
  '.',
];
const text = fc.array(fc.constantFrom(...characters), { minLength: 2, maxLength: 12 }).map((parts) => parts.join(' '));
const classes = ['PER', '=x', "'+1", 'a, "b"'];

/** What Label Studio exports once people have accepted its predictions. */
function accepted({ path, content }: WrittenFile): string {
  if (path !== 'tasks.json') return String(content);
  const tasks = JSON.parse(String(content)) as { data: object; predictions: { result: object[] }[] }[];
  return JSON.stringify(tasks.map(({ data, predictions }) => ({ data, annotations: predictions })));
}

async function readBack(
  context: Parameters<typeof temporaryFolder>[0],
  files: Iterable<WrittenFile>,
  labels: 'classes' | 'entities',
) {
  const root = await temporaryFolder(context);
  const all = Array.from(files, (file) => [file.path, accepted(file)] as const);
  await writeFiles(root, Object.fromEntries(all));
  const location = `${root}/${all[0]?.[0]}`;
  const { samples, column, written } = await listWithExtraction(`${root}/cache`, 'test', (written) =>
    listSamplesAt(location, 'DATA', { of: textModality, labels, written }),
  );
  const { bytes } = written.facts();
  return Promise.all(
    samples.map(async ({ label, regions, ...sample }, i) => {
      const read = await readSampleFile({ ...sample, content: undefined, bytes: bytes[i] });
      return {
        label,
        regions: regions && unpackAnnotations(regions),
        names: column.annotationClasses,
        text: read.toString(),
      };
    }),
  );
}

for (const writer of writersOf('classes').filter(({ copyTo }) => !copyTo)) {
  test(`text classes round-trip through the ${writer.name} format`, async (context) => {
    const drawn = fc.array(fc.tuple(text, fc.constantFrom(...classes)), { minLength: 1, maxLength: 4 });
    await fc.assert(
      fc.asyncProperty(drawn, async (all) => {
        const samples = all.map(
          ([own, name]): SuggestedSample => ({
            name: 'list.csv',
            doubt: 0.5,
            texts: [own],
            label: { kind: 'classes', name, score: 0.75 },
          }),
        );
        const read = await readBack(context, writer.write(samples, { model: 'm', classes }), 'classes');
        const found = read.map((one) => [one.text, one.label]);
        assert.deepEqual(found, all);
      }),
      { numRuns: 12 },
    );
  });
}

for (const writer of writersOf('entities')) {
  test(`entities round-trip through the ${writer.name} format`, async (context) => {
    const drawn = fc.array(fc.tuple(text, fc.nat(20), fc.constantFrom('PER', 'LOC')), { minLength: 1, maxLength: 4 });
    await fc.assert(
      fc.asyncProperty(drawn, async (all) => {
        const wanted: string[][] = [];
        const samples = all.map(([own, at, name]): SuggestedSample => {
          const words = wordsIn(own);
          const { start, end } = words[at % words.length] ?? { start: 0, end: 0 };
          const found = own.slice(start, end);
          wanted.push([`${name} ${found}`]);
          const position = { start: charactersIn(own.slice(0, start)), end: charactersIn(own.slice(0, end)) };
          const entities = [{ class: name, text: found, score: 0.75, ...position }];
          return { name: 'a.txt', doubt: 0.5, texts: [own], label: { kind: 'entities', entities } };
        });
        const read = await readBack(
          context,
          writer.write(samples, { model: 'm', classes: ['PER', 'LOC'] }),
          'entities',
        );
        const names = read.map(({ regions, names, text }) =>
          regions?.kind === 'boxes'
            ? regions.boxes.map(({ label, edges }) => `${names[label]} ${text.slice(edges[0], edges[2])}`)
            : [],
        );
        assert.deepEqual(names, wanted);
      }),
      { numRuns: 12 },
    );
  });
}

test('exported predictions for text pairs include both texts', () => {
  const sample: SuggestedSample = {
    name: 'a',
    doubt: 0.25,
    texts: ['Rain', 'Wet'],
    label: { kind: 'classes', name: 'yes', score: 0.87654 },
  };
  const known = { model: 'm', classes: ['yes'], columns: { text: 'premise', label: 'gold' } };
  const written = (name: string): string[] => {
    const writer = writersOf('classes').find((one) => one.name === name);
    return Array.from(writer?.write([sample], known) ?? [], ({ content }) => String(content).trim());
  };
  assert.deepEqual(parse(written('csv').join('')).map(String), [
    'premise,text_pair,gold,probability',
    'Rain,Wet,yes,0.8765',
  ]);
  assert.deepEqual(written('doccano'), ['{"text":"Rain","text_pair":"Wet","label":["yes"]}']);
  const [tasks = '', config = ''] = written('labelstudio');
  const [{ data, predictions }] = JSON.parse(tasks);
  assert.deepEqual([data, predictions[0].score], [{ text: 'Rain', text_pair: 'Wet' }, 0.75]);
  assert.match(config, /<Text name="text" value="\$text"\/>\s+<Text name="text_pair" value="\$text_pair"\/>/);
});

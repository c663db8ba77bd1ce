import assert from 'node:assert/strict';
import { truncate } from 'node:fs/promises';
import { test } from 'node:test';
import { fc } from '../../../../../test/support/fast-check.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { JsonScanner, openJson } from './json-scanner.ts';

test('the JSON scanner returns the same values as JSON.parse, regardless of indentation', () => {
  const layouts = fc.constantFrom(undefined, 1, '\t', '\n\r ');
  fc.assert(
    fc.property(fc.dictionary(fc.string(), fc.array(fc.jsonValue())), layouts, (value, layout) => {
      const json = new JsonScanner(Buffer.from(JSON.stringify(value, null, layout)), 'a.json');
      const found = Object.fromEntries(
        [...json.fields()].map(([key, [start]]) => {
          const elements: unknown[] = [];
          json.eachElement(start, (from, to) => elements.push(json.parse(from, to, 'an element')));
          return [key, elements];
        }),
      );
      assert.deepEqual(found, JSON.parse(JSON.stringify(value)));
    }),
  );
});

test('the JSON scanner rejects a file that is truncated at any position', () => {
  const whole = '{"images": [{"id": 1, "name": "a\\"b"}, 2.5], "more": null}';
  for (let length = 1; length < whole.length; length++) {
    const json = new JsonScanner(Buffer.from(whole.slice(0, length)), 'a.json');
    assert.throws(() => json.fields(), { code: 'DataInvalid', message: /^a\.json: .*truncated/ }, `${length}`);
  }
});

test('the JSON scanner accepts UTF-8 with a BOM and UTF-16, but rejects Latin-1', async (context) => {
  const root = await temporaryFolder(context);
  const text = '{"name": "Zoë"}';
  await writeFiles(root, {
    'mark.json': `\uFEFF${text}`,
    'wide.json': Buffer.from(`\uFEFF${text}`, 'utf16le'),
    'latin.json': Buffer.from(`\n${text}`, 'latin1'),
  });
  for (const name of ['mark.json', 'wide.json']) {
    const json = await openJson(`${root}/${name}`);
    const [start, end] = json.fields().get('name') ?? [0, 0];
    assert.equal(json.parse(start, end, 'the name'), 'Zoë');
  }
  const message = /latin\.json: .*UTF-8.*expected JSON/;
  await assert.rejects(openJson(`${root}/latin.json`), { code: 'DataInvalid', message });
});

test('the JSON scanner reports a missing key or value with its byte offset', async (context) => {
  for (const [text, message] of [
    ['{"a": 1, b: 2}', 'a.json: found no key at byte 9'],
    ['{"a": , "b": 2}', 'a.json: found no value at byte 6'],
    ['{"a":}', 'a.json: found no value at byte 5'],
  ] as const)
    assert.throws(() => new JsonScanner(Buffer.from(text), 'a.json').fields(), { code: 'DataInvalid', message });
  const gone = `${await temporaryFolder(context)}/gone.json`;
  await assert.rejects(openJson(gone), { code: 'SourceNotFound', message: `${gone} cannot be read (ENOENT)` });
});

test('the JSON scanner reads a file in the declared encoding', async (context) => {
  const root = await folderWith(context, { 'a.json': Buffer.from('{"id": "Zoë" }', 'latin1') });
  const json = await openJson(`${root}/a.json`, { encoding: 'windows-1252' });
  const [start, end] = json.fields().get('id') ?? [0, 0];
  assert.equal(json.parse(start, end, 'the id'), 'Zoë');
});

test('the JSON scanner rejects a gzip file or a file of 2 GiB', async (context) => {
  const root = await temporaryFolder(context);
  const [file, code] = [`${root}/a.json`, 'DataInvalid'];
  await writeFiles(root, { 'a.json': Buffer.from('\x1f\x8b\b\0', 'latin1') });
  await assert.rejects(openJson(file), { code, message: /\.json: .*gzip.*expected JSON/ });
  // The file is sparse, so it takes no disk space.
  await truncate(file, 2 ** 31);
  const message = /\.json: .*too large.* 2\.1 GB/;
  await assert.rejects(openJson(file), { code, message });
});

import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { Command } from 'commander';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import {
  addFieldOptions,
  asSource,
  connectAddress,
  fieldOverrides,
  listenAddress,
  origins,
  positiveInteger,
  readJobText,
  scoreNumber,
} from './options.ts';

const misunderstood = { code: 'commander.invalidArgument' };

test('option parsers validate integers, confidence thresholds and host:port addresses', () => {
  const cases: readonly (readonly [(text: string) => unknown, Readonly<Record<string, unknown>>, readonly string[]])[] =
    [
      [positiveInteger, { 1: 1, 250: 250, 999999999: 999_999_999 }, ['0', '-1', '1.5', '1e3', '', '1234567890']],
      [scoreNumber, { 0: 0, 1: 1, '1.0': 1, '.25': 0.25, '0.5': 0.5 }, ['1.1', '-0.5', '2', '', '50%']],
      [
        connectAddress,
        { 'a:1': 'a:1', '[::1]:65535': '[::1]:65535' },
        ['a', 'a:0', 'a:65536', ':80', '::1:80', 'a b:1'],
      ],
      [listenAddress, { a: 'a:0', 'a:80': 'a:80', '[::1]': '[::1]:0' }, ['a:65536', ':80', 'http://a', '']],
    ];
  for (const [read, right, wrong] of cases) {
    for (const [text, value] of Object.entries(right)) assert.equal(read(text), value);
    for (const text of wrong) {
      const message = new RegExp(`^found "${text}"; expected `);
      assert.throws(() => read(text), { ...misunderstood, message }, `${read.name} of "${text}"`);
    }
  }
});

test('--epochs takes precedence over an epoch count given with --set', () => {
  assert.deepEqual(fieldOverrides({ set: ['train.seed=2'] }), ['train.seed=2']);
  const fields = fieldOverrides({ set: ['train.seed=2'], epochs: 3 });
  assert.deepEqual([fields.length, fields[0], fields[1]?.endsWith('=3')], [2, 'train.seed=2', true]);
});

test('reading a job file fails for a folder, a missing file or a non-UTF-8 encoding', async (context) => {
  const folder = await folderWith(context, {
    'job.yaml': 'kind: é',
    'latin.yaml': Buffer.from('a: 1\nb: \xe9', 'latin1'),
  });
  const read = (name: string) => readJobText(path.join(folder, name));
  assert.equal(await read('job.yaml'), 'kind: é');
  await assert.rejects(read('.'), { code: 'SourceNotFound', message: /a folder; .*thaw init FOLDER/ });
  await assert.rejects(read('jobs.yaml'), { code: 'SourceNotFound', message: /no such file.*job\.yaml/ });
  await assert.rejects(read('latin.yaml'), { code: 'JobInvalid', message: /latin\.yaml: found .*UTF-8/ });
});

test("CORS origins are normalized to the browser's form, and invalid origins are rejected", () => {
  const typed = ['HTTPS://Shop.example:443/', 'http://localhost:3000', '*', 'null', 'moz-extension://a-1'];
  assert.deepEqual(
    typed.reduce<readonly string[]>((before, text) => origins(text, before), []),
    typed.with(0, 'https://shop.example'),
  );
  for (const text of [
    'shop.example',
    'https://shop.example/cart',
    'https://shop.example?a',
    'ftp://shop.example',
    '',
  ]) {
    assert.throws(() => origins(text, []), misunderstood, text);
  }
});

test('an archive passed as a job file is rejected with a hint to extract it', async (context) => {
  const folder = await folderWith(context, { 'job.zip': 'PK\x03\x04' });
  const message = /job\.zip: .*ZIP.*extract/;
  await assert.rejects(readJobText(path.join(folder, 'job.zip')), { code: 'JobInvalid', message });
});

test('an argument is a source URI if it has a scheme, but a drive letter such as c: is not a scheme', () => {
  const typed = ['s3://a/b', 'hf:a/b', 'c:/nets', 'nets/a:b'];
  assert.deepEqual(typed.map(asSource), ['s3://a/b', 'hf:a/b', 'file:c:/nets', 'file:nets/a:b']);
});

test('--set overrides keep their command-line order', () => {
  const command = addFieldOptions(new Command()).parse(['--set', 'a=1', '--set', 'a=2'], { from: 'user' });
  assert.deepEqual(command.opts(), { set: ['a=1', 'a=2'] });
});

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { graphVersion } from '@thaw/common/model/graph.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { writeTinyTexts } from '../../../test/support/fixtures/tiny-texts.ts';
import { cutRows, requireRows } from './cut-rows.ts';

test('texts end in an evaluation where the model has learned their ends, which results of earlier releases have not', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  const [tokenizer = '', config = ''] = ['tokenizer.json', 'tokenizer_config.json'].map((name) =>
    path.join(folder, 'gpt', name),
  );
  const files = [0, 1].map((i) => path.join(folder, 'texts', 'calm', `${i}.txt`));
  const preprocessing = { tokens: 8, tokenizer: { tokenizer, config } };
  const graph = { version: graphVersion, layers: [], input: '', output: '' } as const;
  const countEnds = async (): Promise<number> => {
    const data = { ids: ['0', '1'], files, labels: [0, 0] };
    const result = { task: 'languageModeling', graph, preprocessing } as const;
    const { samples } = await cutRows(data, { result, folder: await temporaryFolder(context), tell: () => {} });
    const bytes = Uint8Array.from(await readFile(samples.files[0] as string));
    return new Int32Array(bytes.buffer).filter((token) => token === 256).length;
  };
  assert.equal(await countEnds(), 0);
  await writeFile(config, JSON.stringify({ eos_token: '<|endoftext|>' }));
  assert.ok((await countEnds()) > 0);
});

test('texts that fill no row are refused, with the first that cannot be read', () => {
  const requiring =
    (ids: string[], ...bad: string[]) =>
    () => {
      const badSamples = bad.map((id) => ({ id, reason: 'is empty' }));
      requireRows({ samples: { ids, files: [], labels: [] }, preprocessing: { tokens: 8 }, badSamples });
    };
  const found = 'DATA: the texts that can be read do not fill one row of 8 tokens';
  assert.doesNotThrow(requiring(['0'], 'a.txt'));
  assert.throws(requiring([]), { code: 'DataInvalid', message: `${found}; expected more of them` });
  assert.throws(requiring([], 'a.txt', 'b.txt'), { message: `${found}; a.txt: is empty; expected more of them` });
});

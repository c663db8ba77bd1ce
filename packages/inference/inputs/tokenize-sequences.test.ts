import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { graphVersion } from '@thaw/graph/graph.ts';
import { folderWith, temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { byteTokenizer, writeTinyTexts } from '../../../test/support/fixtures/tiny-texts.ts';
import { requireSequences, tokenizeSequences } from './tokenize-sequences.ts';

test("tokenizing evaluation texts adds EOS tokens only if the model's tokenizer config defines one", async (context) => {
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
    const { samples } = await tokenizeSequences(data, {
      result,
      folder: await temporaryFolder(context),
      onProgress: () => {},
    });
    const bytes = Uint8Array.from(await readFile(samples.files[0] as string));
    return new Int32Array(bytes.buffer).filter((token) => token === 256).length;
  };
  assert.equal(await countEnds(), 0);
  await writeFile(config, JSON.stringify({ eos_token: '<|endoftext|>' }));
  assert.ok((await countEnds()) > 0);
});

test('evaluation rejects texts that are too short to fill one token sequence', () => {
  const requiring =
    (ids: string[], ...bad: string[]) =>
    () => {
      const badSamples = bad.map((id) => ({ id, reason: 'is empty' }));
      requireSequences({ samples: { ids, files: [], labels: [] }, preprocessing: { tokens: 8 }, badSamples });
    };
  assert.doesNotThrow(requiring(['0'], 'a.txt'));
  assert.throws(requiring([]), { code: 'DataInvalid', message: /^DATA: .* 8 tokens; expected/ });
  assert.throws(requiring([], 'a.txt', 'b.txt'), { message: / 8 tokens; a\.txt: is empty; expected/ });
});

test('tokenizing evaluation texts skips an unreadable file and reports progress for every file', async (context) => {
  const folder = await folderWith(context, {
    a: Uint8Array.of(0xff, 0, 1, 0xfe, 2),
    b: 'ten signs.',
    'a.json': JSON.stringify(byteTokenizer()),
    'b.json': '{}',
  });
  const at = (name: string): string => path.join(folder, name);
  const preprocessing = { tokens: 8, tokenizer: { tokenizer: at('a.json'), config: at('b.json') } };
  const result = { task: 'languageModeling', graph: { layers: [] } as never, preprocessing } as const;
  const told: string[] = [];
  const onProgress = (done: number, total: number): void => void told.push(`${done} of ${total}`);
  const cut = await tokenizeSequences(
    { ids: ['a', 'b'], files: ['a', 'b'].map(at), labels: [0, 0] },
    { result, folder, onProgress },
  );
  assert.deepEqual([told, cut.badSamples.map(({ id }) => id)], [['0 of 2', '1 of 2'], ['a']]);
  assert.deepEqual([cut.samples.pieces, cut.preprocessing], [[{ offset: 0, bytes: 32 }], { tokens: 8 }]);
});

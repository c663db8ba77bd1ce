import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pictures } from '@thaw/common/modalities/pictures/pictures.ts';
import { tarFile } from '../../../../test/support/fixtures/tar-file.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { tarReader } from './kept-tars.ts';

test('what was found in a tar is kept letter by letter, until the tar looks changed', async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const labelIn = async (look: string | null, label: string) => {
    const bytes = tarFile({ 'a.jpg': '', 'a.cls': label });
    const read = async (position: number, length: number) => bytes.subarray(position, position + length);
    const tar = { shown: '0.tar', bytes: bytes.length, steps: { long: 512, short: 512 }, read };
    const samplesOf = await tarReader({ of: pictures, hasLabels: true }, { root: '/data', cacheDirectory });
    return (await samplesOf({ look, use: (work) => work(tar) })).samples[0]?.[3];
  };
  assert.deepEqual([await labelIn('1', 'Löwe 猫'), await labelIn('1', 'dog')], ['Löwe 猫', 'Löwe 猫']);
  assert.deepEqual(
    [await labelIn('2', 'dog'), await labelIn(null, 'cow'), await labelIn(null, 'fox')],
    ['dog', 'cow', 'fox'],
  );
});

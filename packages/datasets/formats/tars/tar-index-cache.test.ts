import assert from 'node:assert/strict';
import { test } from 'node:test';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { type TarFiles, tarFile } from '../../../../test/support/fixtures/tar-file.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { tarReader } from './tar-index-cache.ts';
import type { TarOptions } from './tar-samples.ts';

function opened(files: TarFiles) {
  const bytes = tarFile(files);
  const read = async (position: number, length: number) => bytes.subarray(position, position + length);
  return { shown: '0.tar', bytes: bytes.length, steps: { long: 512, short: 512 }, read };
}

test('the cached index of a tar is reused until the tar changes', async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const labelIn = async (stamp: string | null, label: string) => {
    const tar = opened({ 'a.jpg': '', 'a.cls': label });
    const samplesOf = tarReader({ of: imageModality, hasLabels: true }, { root: '/data', cacheDirectory });
    return (await samplesOf({ stamp, use: (work) => work(tar) })).samples[0]?.[3];
  };
  assert.deepEqual([await labelIn('1', 'Löwe 猫'), await labelIn('1', 'dog')], ['Löwe 猫', 'Löwe 猫']);
  assert.deepEqual(
    [await labelIn('2', 'dog'), await labelIn(null, 'cow'), await labelIn(null, 'fox')],
    ['dog', 'cow', 'fox'],
  );
});

test('the cached sample index of a tar is not reused for another dataset or with other read options', async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const samplesIn = async (root: string, options: Partial<TarOptions>, name: string) => {
    const tar = opened({ [name]: '' });
    const samplesOf = tarReader({ of: imageModality, hasLabels: true, ...options }, { root, cacheDirectory });
    return (await samplesOf({ stamp: '1', use: (work) => work(tar) })).samples.map(([own]) => own);
  };
  const others = [
    {},
    { hasLabels: false },
    { columns: { label: 'kind' } },
    { of: { ...imageModality, extensions: new Set(['.jpg']) } },
  ];
  for (const [i, options] of others.entries())
    assert.deepEqual(await samplesIn('/data', options, `${i}.jpg`), [`${i}.jpg`]);
  assert.deepEqual(await samplesIn('/other/data', {}, 'a.jpg'), ['a.jpg']);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { scriptCards } from '../../test/support/fixtures/scripted-cards.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { cardProblem, listCards } from './cards.mjs';
import { shellPrograms } from './testing/shell-programs.ts';

test('a driver that does not know compute capabilities still lists its cards', async (context) => {
  const old = { name: 'Tesla K80', driver: '470.1', capability: null };
  assert.deepEqual(listCards({ PATH: await scriptCards(await temporaryFolder(context), [old]) }), [
    { uuid: 'GPU-0', ...old },
  ]);
});

test('there are no cards where no driver answers', async (context) => {
  const { PATH } = await shellPrograms(context, { 'nvidia-smi': 'echo no driver; exit 9' });
  assert.deepEqual(listCards({ PATH }), []);
});

test('TensorFlow takes drivers from 525 on, and capabilities from 6.0 to below 10.0', () => {
  for (const [driver, capability, problem] of [
    ['525.0', '6.0', /^null$/],
    ['570.1', '9.9', /^null$/],
    ['570.1', null, /^null$/],
    ['524.9', '9.0', /^its driver 524\.9 is too old/],
    ['570.1', '5.2', /no kernels for its compute capability 5\.2/],
    ['570.1', '10.0', /no kernels for its compute capability 10\.0/],
  ] as const) {
    assert.match(String(cardProblem({ uuid: '', name: '', driver, capability })), problem);
  }
});

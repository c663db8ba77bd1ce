import assert from 'node:assert/strict';
import { it } from 'node:test';
import { h100, scriptCards } from '../../../test/support/fixtures/scripted-cards.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { listCards } from '../../setup/cards.mjs';
import { checkGpu, gpuEngineRemedy } from './gpu-check.ts';

const missing = 'Cannot dlopen some GPU libraries';
for (const [what, cards, device, withoutGpu, state, found] of [
  ['no card', [], 'CPU', null, 'ok', /^none; jobs run on the processor/],
  ['a card that only TensorFlow lists', [], 'GPU', null, 'ok', /^one, visible to TensorFlow$/],
  ['a card', [h100], 'GPU', null, 'ok', /^NVIDIA H100, compute capability 9\.0, driver 570\.86\.15: visible to Tens/],
  ['a card that TensorFlow was not built for', [h100], 'CPU', null, 'note', /: not visible.*the one for processors$/],
  ['a card that it cannot use', [h100], 'CPU', missing, 'note', /: not visible to TensorFlow: Cannot dlopen some/],
  ['a card without an engine', [h100], null, null, 'note', /15: whether TensorFlow sees it shows once/],
  ['too old a driver', [{ ...h100, driver: '470.1', capability: null }], 'CPU', null, 'note', /470\.1 is too old.*525/],
  [
    'Blackwell',
    [h100, { ...h100, name: 'RTX 5090', capability: '12.0' }],
    'GPU',
    null,
    'note',
    /; RTX 5090.*no kernels/,
  ],
  ['Maxwell', [{ ...h100, capability: '5.2' }], 'CPU', null, 'note', /no kernels for its compute capability 5\.2/],
] as const) {
  it(`says what there is to say of ${what}`, async (context) => {
    const PATH = await scriptCards(await temporaryFolder(context), cards);
    const check = checkGpu({ device, withoutGpu, cards: listCards({ PATH }) });
    assert.equal(check.state, state);
    assert.match(check.found, found);
  });
}

it('advises the engine for GPUs only where that is what is missing', () => {
  const onProcessor = 'jobs with gpus: 0 run on the processor';
  for (const [card, device, withoutGpu, advice] of [
    [h100, 'CPU', null, `${onProcessor}; others need ${gpuEngineRemedy}`],
    [h100, 'CPU', missing, onProcessor],
    [h100, null, null, onProcessor],
    [{ ...h100, capability: '5.2' }, 'CPU', null, onProcessor],
  ] as const) {
    assert.equal(checkGpu({ device, withoutGpu, cards: [{ ...card, uuid: 'GPU-0' }] }).advice, advice);
  }
});

// What may be removed, over whole jobs whose stages end early, are rolled back and go back: never what anybody asks for later.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { sourceState } from '@thaw/common/wire/source-state.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import { aPlan, aStage, JobDriver } from '../../testing/builders.ts';
import { chosenWeights } from './accepted-stages.ts';
import { discards } from './references.ts';
import type { JobState, Work } from './state.ts';

const stages = (['continue', 'restoreBest', 'continue', 'restoreBest'] as const).map((onEnter, i) =>
  aStage({ name: `stage-${i}`, onEnter }),
);

function restoredBy(work: Work): string {
  if (work.kind === 'train') return work.train.restoreDigest;
  return work.kind === 'evaluate' || work.kind === 'rankBlocks' ? work.restoreDigest : '';
}

/** Right predictions of ten in each epoch, on the validation set and on the previous task. */
const epochs = fc.array(fc.integer({ min: 0, max: 9 }), { minLength: 8, maxLength: 8 });

it('saved weights are never deleted while the job still needs them for a restore or the export', () => {
  const counts = { train: 100, validation: 20, test: 20, retention: 30 };
  const retention = { classes: 2, maxDrop: 0.3, onExceed: 'rollback' } as const;
  const parts = { validation: 3, test: 3, retention: 3 };
  let removed = 0;
  fc.assert(
    fc.property(epochs, epochs, fc.constantFrom('best', 'last'), (validation, old, weights) => {
      const play = new JobDriver(aPlan({ samples: counts, parts, retention, stages, weights }))
        .gather(2)
        .reportAll([9]);
      const gone = new Set<string>();
      while (play.state.directive && play.kind() !== 'finish') {
        const { work } = play.state.directive;
        assert.ok(!gone.has(restoredBy(work)), `${restoredBy(work)} was removed`);
        const seen = play.effects.length;
        play.reportAll(work.kind === 'evaluate' && work.split === 'retention' ? old : validation);
        for (const effect of play.effects.slice(seen)) if (effect.kind === 'discard') gone.add(effect.digest);
        if (work.kind === 'store') gone.delete(play.state.latestState?.digest ?? '');
      }
      removed += gone.size;
      if (play.state.phase === 'Exporting') assert.ok(!gone.has(chosenWeights(play.state).stored.digest));
    }),
  );
  assert.ok(removed > 0, 'something is removed');
});

const { state: bare } = new JobDriver(aPlan());
const stored = (digest: string) => ({ digest });
const stage = (best: string, more = {}) => ({ best: { stored: stored(best) }, ...more });
const schedule = { stages: [stage('best')], latestState: stored('held') };
const restoring = (restoreDigest: string) => ({ directive: { work: { kind: 'halt', train: { restoreDigest } } } });
const undone = stage('undone', { rolledBack: {} });

for (const [what, holder, digests] of [
  ['a restore point', { restorePoints: [{ digest: 'file', states: ['own', 'best'] }] }, 'file own best'],
  ['halted training', restoring('restored'), 'restored'],
  ['training from the pretrained weights', restoring(sourceState), ''],
  ['the newest epoch', { latestState: stored('held') }, 'held'],
  [
    'the stages around a rollback',
    { stages: [stage('old'), stage('before'), undone, stage('best', { entry: stored('entry') })] },
    'best before entry',
  ],
  ['an expected checkpoint', { pending: { ...bare.pending, schedules: [{ schedule }] } }, 'held best'],
  [
    'a checkpoint that is being written',
    { pending: { ...bare.pending, writing: [{ state: stored('own'), schedule }] } },
    'own held best',
  ],
] as const) {
  it(`blobs needed only for ${what} are deleted once no longer needed`, () => {
    const holding = { ...bare, ...holder } as unknown as JobState;
    const removed = discards(holding, bare).map((effect) => effect.kind === 'discard' && effect.digest);
    assert.deepEqual([removed.join(' '), discards(bare, holding)], [digests, []]);
  });
}

// Adapters on frozen layers: the weights are bitwise identical for any number of trainers and after kill -9, and the
// trained model has the architecture of the pretrained one.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Graph } from '@thaw/graph/graph.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { tinyGraph } from '../support/fixtures/tiny-graph.ts';
import { type Fields, writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { holdAfterStep } from '../support/pacing.ts';
import { eventsOf, killAll, runThaw, startThaw, thawOutput, until } from '../support/thaw-process.ts';

/** The second stage omits `trainable`. */
const job: Fields = {
  spec: {
    model: { adapters: { rank: 2, layers: ['last(2)'] } },
    snapshot: { everySeconds: 0.2 },
    train: {
      schedule: {
        stages: [
          { name: 'head', trainable: ['head/**'], epochs: 2 },
          { name: 'adapters', epochs: 4 },
        ],
      },
    },
  },
};

const folder = await temporaryFolder({ after });

describe('LoRA adapters', { skip: await skipWithoutEngine() }, () => {
  before(async () => {
    await writeTinyJob(folder, { changes: job });
  });

  it('are bitwise identical for 1 trainer and for a 3-trainer run that is killed and resumed with 2', async () => {
    await thawOutput(['run', 'job.yaml', '--out', 'whole', '--fresh'], { cwd: folder });
    const run = ['run', 'job.yaml', '--trainers', '3', '--out', 'killed', '--fresh', '--json'];
    const { env } = await holdAfterStep(folder, 10);
    const killed = await startThaw(run, { cwd: folder, env });
    const isAdapterEpoch = ({ kind, stage }: { kind: string; stage?: unknown }): boolean =>
      kind === 'epochEvaluated' && stage === 1;
    await until(killed, () => eventsOf(killed.stdout()).find(isAdapterEpoch));
    await killAll(killed);
    await thawOutput(['run', '--resume', 'killed', '--trainers', '2'], { cwd: folder });
    const [one, several] = [await reportIn(folder, 'whole'), await reportIn(folder, 'killed')];
    assert.equal(several.weightsDigest, one.weightsDigest);
    assert.deepEqual(several.test, one.test);
  });

  it('are merged into the trained model, which has only the original backbone layers', async () => {
    const { graph } = resultFiles(path.join(folder, 'whole'));
    const found = JSON.parse(await readFile(graph, 'utf8')) as Graph;
    const backbone = ({ layers }: Graph): string[] =>
      layers.map(({ path }) => path).filter((path) => path.startsWith('backbone/'));
    assert.deepEqual(backbone(found), backbone(tinyGraph()));
    const evaluated = await runThaw(['evaluate', 'whole', 'images', '--include-seen', '--json'], { cwd: folder });
    assert.equal(evaluated.status, 0, evaluated.said);
    const { accuracy } = JSON.parse(evaluated.stdout) as { readonly accuracy: number };
    assert.ok(accuracy > 0.8, `${accuracy}`);
  });
});

// Whole jobs on the device path of GPU jobs, run on the CPU so that their results are real.

import assert from 'node:assert/strict';
import path from 'node:path';
import { describe, it } from 'node:test';
import { openSafetensors } from '@thaw/common/tensors/safetensors-file.ts';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { taskWorkload, writeWorkload } from '../gpu/workloads.ts';
import { seededRandom } from '../sim/random.ts';
import { trainedBy } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { relativeDistance } from '../support/tensor-distance.ts';
import { writeChaosJob } from './chaos/chaos-job.ts';
import { interrupt, killOne, killServer } from './chaos/faults/signals.ts';
import { play } from './chaos/play.ts';

/**
 * The largest relative distance of a tensor from that of the host path. The paths round their updates differently. The
 * measured maximum is 1.7e-7 for object detection and 8.9e-8 for chat, both in tensors that start at zero.
 */
const weightTolerance = 1e-5;

describe('a job that keeps the training state in simulated GPU memory', { skip: await skipWithoutEngine() }, () => {
  it('ends with bitwise identical weights on one undisturbed trainer and on four trainers with faults', async (context) => {
    process.env.THAW_TEST_DEVICE_PATH = '1';
    const folder = await temporaryFolder(context);
    await writeChaosJob(folder, { epochs: 4 });
    const options = { folder, ownNetwork: false, ownDisks: false };
    const planned = [
      { fault: killOne, when: { step: 2, delayMilliseconds: 0 } },
      { fault: killServer, when: { step: 25, delayMilliseconds: 0 } },
      { fault: interrupt, when: { step: 45, delayMilliseconds: 0 } },
    ].map((one) => ({ ...one, random: seededRandom(1, 'pace') }));
    const alone = await play({ seed: 1, trainers: 1, planned: [] }, { ...options, name: 'alone' });
    // The third generation includes the killed trainer's replacement.
    const slow = { from: 2, until: { event: 'generationStarted', nth: 3, delayMilliseconds: 0 } } as const;
    const disturbed = await play(
      { seed: 1, trainers: 4, planned },
      { ...options, name: 'disturbed', hasNodes: true, slow },
    );
    for (const { ended } of [alone, disturbed]) assert.equal(ended?.status, 0, ended?.said);
    assert.match(JSON.stringify(disturbed.events.find(({ kind }) => kind === 'trainerReady')), /device path/);
    for (const { kind, trainers, firstStep } of disturbed.events)
      if (kind === 'generationStarted') context.diagnostic(`step ${firstStep}: ${trainers}`);
    assert.equal(disturbed.happened.length, planned.length);
    assert.deepEqual([disturbed.weightsDigest, disturbed.resumed], [alone.weightsDigest, 1]);
  });

  // Between them, these cover cached features, stages without frozen layers, pixels, adapters and generation.
  for (const task of ['objectDetection', 'chat'] as const) {
    it(`gives nearly the same weights and validation losses as with the state in host memory: ${task}`, async (context) => {
      const folder = await temporaryFolder(context);
      await writeWorkload(folder, taskWorkload(task));
      const trained = (trainers: number, switchValue: string) => {
        process.env.THAW_TEST_DEVICE_PATH = switchValue;
        return trainedBy([trainers], folder, { args: ['--gpus', '0'] });
      };
      const losses = ({ stages }: Report): number[] =>
        stages.flatMap(({ history }) => history.map(({ validation }) => Number(validation?.loss)));
      const distance = relativeDistance(losses(await trained(2, '1')), losses(await trained(1, '')));
      assert.ok(distance < 1e-4, `the validation losses differ by ${distance}`);
      const [device, host] = [resultFiles(path.join(folder, 'out-2')), resultFiles(path.join(folder, 'out-1'))];
      assertWeightsClose(device.safetensors, host.safetensors);
      // An adapter is a small part of the merged weights, which would hide an error in it.
      if (task === 'chat') assertWeightsClose(device.adapterWeights, host.adapterWeights);
    });
  }
});

function assertWeightsClose(deviceFile: string, hostFile: string): void {
  const [found, expected] = [openSafetensors(deviceFile, 'device path'), openSafetensors(hostFile, 'host path')];
  assert.deepEqual([...found.keys()], [...expected.keys()]);
  for (const [name, { data }] of expected) {
    const distance = relativeDistance(found.get(name)?.data ?? [], data);
    assert.ok(distance < weightTolerance, `${name} differs by ${distance}; expected less than ${weightTolerance}`);
  }
}

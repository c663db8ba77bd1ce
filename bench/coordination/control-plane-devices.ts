// Simulates many devices of the control-plane benchmark in one process. Each has its own session and NATS connection,
// the real gradient exchange, and an engine that only sleeps. The parent collects the measurements.

import { setTimeout as delay } from 'node:timers/promises';
import { MessageChannel } from 'node:worker_threads';
import { tensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { SyncPoint__Output } from '@thaw/proto/gen/thaw/v1/SyncPoint.ts';
import type { Train__Output } from '@thaw/proto/gen/thaw/v1/Train.ts';
import { collectiveClient } from '@thaw/training/collective/client.ts';
import type { Collective, Generation } from '@thaw/training/collective/collective.ts';
import { startCollectiveServer } from '@thaw/training/collective/server.ts';
import { ScriptedTrainer } from '../../test/support/scripted-trainer.ts';

export interface ControlPlaneDevices {
  readonly address: string;
  readonly first: number;
  readonly count: number;
  readonly shards: number;
  readonly stepMilliseconds: number;
}

export interface DeviceFigures {
  /** For each step, the longest wait of any device in this process for all announcements. */
  readonly announceMilliseconds: readonly (readonly [step: number, milliseconds: number])[];
  /** For each generation, when the last device here finished its first step (Unix ms), and how many devices did. */
  readonly generations: readonly (readonly [generation: number, at: number, devices: number])[];
}

const options = JSON.parse(process.argv[2] as string) as ControlPlaneDevices;
/** The gradient is minimal, because only the overhead is measured. */
const layout = tensorLayout([{ name: 'kernel', shape: [1024] }]);
const tensorSet = '0'.repeat(64);
const announced = new Map<number, number>();
const generations = new Map<number, { at: number; devices: number }>();

function startDevice(index: number): void {
  let collective: Collective | null = null;
  let appliedStep = 0;
  /** The newest directive to train, or to stop doing so. */
  let newest = 0;
  const sums = () => ({ count: appliedStep, stepsSkipped: 0, learningRate: 0, totals: {} });
  new ScriptedTrainer(options.address, index, {
    heartbeat: () => ({ step: appliedStep, phase: 'exchange' }),
    async answer(directive, trainer) {
      const { train, store, halt, finish, generation } = directive;
      const own = train || halt || finish ? ++newest : newest;
      if (halt) return { halted: { appliedStep, sums: appliedStep === 0 ? null : sums() } };
      if (store) {
        const rank = rankIn(directive, trainer.incarnation);
        return { stored: rank === store.member ? await trainer.store(Buffer.from(`${appliedStep}`)) : noBlob };
      }
      if (finish) {
        await collective?.close();
        return { finished: {} };
      }
      if (!train || !generation) return null;
      collective ??= await openCollective(trainer);
      const isHalted = await trainSteps(
        collective,
        { train, generation, revision: directive.revision, rank: rankIn(directive, trainer.incarnation) },
        {
          isNewest: () => own === newest,
          syncPoint: () => trainer.received.findLast(({ syncPoint }) => syncPoint)?.syncPoint ?? null,
          applied: (step) => {
            appliedStep = step;
          },
        },
      );
      return isHalted ? { halted: { appliedStep, sums: sums() } } : null;
    },
  });
}

const noBlob = { digest: '', bytes: 0 };

function rankIn({ generation }: Directive__Output, own: string): number {
  return generation?.members.findIndex(({ incarnation }) => incarnation === own) ?? -1;
}

async function openCollective({ welcome, incarnation, name }: ScriptedTrainer): Promise<Collective> {
  if (!welcome) throw new Error('a directive came before the welcome');
  const { natsUrl, uid, runToken } = welcome;
  const { port1, port2 } = new MessageChannel();
  const quiet = { onWaiting: () => undefined, onRefused: () => undefined };
  await startCollectiveServer([port2], { natsUrl, uid, runToken, incarnation, name, isMemoryShared: false, ...quiet });
  return collectiveClient(port1);
}

interface Work {
  readonly train: Train__Output;
  readonly generation: Generation;
  readonly revision: number;
  readonly rank: number;
}

interface Device {
  isNewest(): boolean;
  syncPoint(): SyncPoint__Output | null;
  applied(step: number): void;
}

/** Returns true once all devices agree to halt, and false if the next directive arrives first. */
async function trainSteps(
  collective: Collective,
  { train, generation, revision, rank }: Work,
  { isNewest, syncPoint, applied }: Device,
): Promise<boolean> {
  const owned = [...generation.shardOwners.keys()].filter((shard) => generation.shardOwners[shard] === rank);
  try {
    await collective.open({ generation, stage: 0, rank, layout, tensorSet, shards: options.shards });
    for (let step = train.firstStep; step <= train.lastStep; step++) {
      await delay(options.stepMilliseconds);
      if (!isNewest()) return false;
      const shards = owned.map((shard) => ({ shard, gradient: null, count: 1, weight: 1, loss: 1 }));
      const received = syncPoint();
      const result = await collective.exchange({ step, acknowledgedSyncPoint: received?.number ?? 0, shards });
      applied(step);
      announced.set(step, Math.max(announced.get(step) ?? 0, result.seconds.announce * 1000));
      if (step === train.firstStep) noteFirstStep(generation.number);
      if (received?.halt?.revision === revision && received.number === result.acknowledgedSyncPoint) return true;
    }
  } catch (thrown) {
    if (isNewest()) throw thrown;
  }
  return false;
}

function noteFirstStep(generation: number): void {
  const devices = (generations.get(generation)?.devices ?? 0) + 1;
  generations.set(generation, { at: performance.timeOrigin + performance.now(), devices });
}

for (let i = 0; i < options.count; i++) startDevice(options.first + i);
process.once('disconnect', () => process.exit(0));
process.on('message', () => {
  const figures: DeviceFigures = {
    announceMilliseconds: [...announced],
    generations: [...generations].map(([number, { at, devices }]) => [number, at, devices]),
  };
  process.send?.(figures);
});

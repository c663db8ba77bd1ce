// Fault injection. Random faults occur until the scenario's quiet time, when all remaining faults are healed.

import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { scaleProblem } from '@thaw/coordinator/core/membership/members.ts';
import { referenced } from '@thaw/coordinator/core/state/references.ts';
import { type FaultKind, isPolicyFault, type PolicyFaultKind } from './scenario.ts';
import type { TrainerProcess } from './trainer-process.ts';
import type { World } from './world.ts';

/** Milliseconds. */
const frozen = [100, 12_000] as const;
const cut = [1, 8000] as const;
const down = [1, 9000] as const;
const dayMilliseconds = 24 * 3600 * 1000;

/** Faults of the coordinator and its disk. */
const faultsOfCoordinator = [
  'crashCoordinator',
  'replaceCoordinator',
  'orderedEnd',
  'freezeCoordinator',
  'jumpClock',
  'damageSnapshot',
  'stallWrites',
] as const;

/** The partitioned links: the control stream, outgoing frames, incoming frames. */
const cutWays = {
  cutSession: ['session'],
  cutExchange: ['sending', 'receiving'],
  cutSending: ['sending'],
  cutReceiving: ['receiving'],
} as const;

type FaultOfCoordinator = (typeof faultsOfCoordinator)[number];
type FaultOfTrainer = Exclude<
  FaultKind,
  FaultOfCoordinator | PolicyFaultKind | 'scale' | 'resizeGroup' | 'nodeError' | 'measureSpeed'
>;

export function startFaults(world: World): void {
  const { scenario, time } = world;
  if (scenario.faults.length === 0) return;
  time.after(scenario.quietAt, () => endFaults(world));
  nextFault(world, ['StorageFailed', 'Internal', 'OutOfMemory']);
}

/** Each of `nodeErrors` occurs at most once, because an error that recurs fails the job. */
function nextFault(world: World, nodeErrors: ErrorCode[]): void {
  const { scenario, time } = world;
  time.after(world.draw('faults', [1, 2 * scenario.faultEvery]), () => {
    if (time.now >= scenario.quietAt) return;
    const kind = world.chance('faults').pick(scenario.faults);
    const victims = [...world.trainers.values()];
    if (kind === 'scale') scale(world);
    else if (kind === 'resizeGroup') resizeGroup(world);
    else if (kind === 'nodeError') failTrainer(world, victims, nodeErrors);
    else if (kind === 'measureSpeed') measureSpeeds(world, victims);
    else if (isPolicyFault(kind)) world.policyFaults.inject(kind);
    else if (isOfCoordinator(kind)) injectCoordinatorFault(world, kind);
    else if (victims.length > 0) injectTrainerFault(world, kind, world.chance('faults').pick(victims));
    nextFault(world, nodeErrors);
  });
}

function isOfCoordinator(kind: FaultKind): kind is FaultOfCoordinator {
  return faultsOfCoordinator.some((one) => one === kind);
}

function injectCoordinatorFault(world: World, kind: FaultOfCoordinator): void {
  const { coordinator, journal, time } = world;
  if (!coordinator.isUp) return;
  switch (kind) {
    case 'orderedEnd':
      end(world);
      return;
    case 'crashCoordinator':
    case 'replaceCoordinator':
      journal.fault(kind, 'coordinator', 'is killed');
      restartLater(world, kind === 'crashCoordinator');
      return;
    case 'freezeCoordinator': {
      const milliseconds = world.draw('faults', frozen);
      journal.fault(kind, 'coordinator', `is stopped for ${milliseconds / 1000} s`);
      coordinator.stop();
      time.after(milliseconds, () => coordinator.wake());
      return;
    }
    case 'jumpClock': {
      const milliseconds = world.draw('faults', [-dayMilliseconds, dayMilliseconds]);
      journal.fault(kind, 'coordinator', `has its wall clock shifted by ${milliseconds / 1000} s`);
      coordinator.clock.jump(milliseconds);
      return;
    }
    case 'stallWrites': {
      const milliseconds = world.draw('faults', frozen);
      journal.fault(kind, 'broker', `stores nothing for ${milliseconds / 1000} s`);
      coordinator.stallWrites(milliseconds);
      return;
    }
    case 'damageSnapshot': {
      const damaged = corruptCheckpoint(world);
      if (damaged) journal.fault(kind, 'disk', damaged);
      return;
    }
  }
}

/** Corrupts a blob that only the newest restore point needs. */
function corruptCheckpoint({ disk, coordinator: { state }, draw }: World): string | null {
  const [newest, older] = state.restorePoints;
  // A restore point that is being restored is exempt: a disk failure then correctly fails the job.
  if (state.directive?.work.kind !== 'train' || state.resumed.at !== null) return null;
  if (!newest || !older || disk.missingOf(newest).length + disk.missingOf(older).length > 0) return null;
  const needed = referenced({ ...state, restorePoints: [older] });
  const blobs = [newest.digest, ...newest.states].filter((digest) => !needed.has(digest) && disk.isOfOne(digest));
  const digest = blobs[draw('faults', [0, Math.max(0, blobs.length - 1)])];
  if (digest === undefined) return null;
  const isTorn = draw('faults', [0, 1]) === 1;
  disk.damage(digest, isTorn);
  return `${isTorn ? 'loses the end of' : 'no longer has'} ${digest}, of the checkpoint after step ${newest.step}`;
}

function injectTrainerFault(world: World, kind: FaultOfTrainer, victim: TrainerProcess): void {
  const { journal, time } = world;
  const { name, incarnation } = victim;
  const seconds = (milliseconds: number): string => `for ${milliseconds / 1000} s`;
  const who = `${name} (${incarnation.slice(0, 4)})`;
  switch (kind) {
    case 'kill': {
      const isNoticed = world.chance('faults').happens(0.7);
      journal.fault(kind, who, isNoticed ? 'is killed' : 'disappears without closing its connections');
      victim.kill(isNoticed);
      return;
    }
    case 'freeze': {
      const milliseconds = world.draw('faults', frozen);
      journal.fault(kind, who, `is stopped ${seconds(milliseconds)}`);
      victim.stop();
      time.after(milliseconds, () => victim.wake());
      return;
    }
    case 'killServer':
      journal.fault(kind, who, 'loses its nats-server');
      for (const sender of world.trainers.values())
        world.frames.breakRoute(sender, victim, world.draw('faults', [1, 200]));
      return;
    case 'cutRoute': {
      const sender = world.chance('faults').pick([...world.trainers.values()]);
      const milliseconds = world.draw('faults', [1, 6000]);
      journal.fault(kind, who, `receives nothing from ${sender.name} ${seconds(milliseconds)}`);
      world.frames.breakRoute(sender, victim, milliseconds);
      return;
    }
    case 'loseNode':
      journal.fault(kind, victim.node, 'disappears with all its trainers');
      for (const trainer of [...world.trainers.values()]) if (trainer.node === victim.node) trainer.kill(false);
      return;
    case 'leave':
      journal.fault(kind, who, 'is asked to leave');
      victim.leave('SIGTERM');
      return;
    case 'slow': {
      const milliseconds = world.draw('faults', frozen);
      const times = world.draw('faults', [2, 20]);
      journal.fault(kind, who, `takes ${times} times as long ${seconds(milliseconds)}`);
      victim.slowness = times;
      time.after(milliseconds, () => {
        victim.slowness = 1;
      });
      return;
    }
    case 'cutSession':
    case 'cutExchange':
    case 'cutSending':
    case 'cutReceiving': {
      const milliseconds = world.draw('faults', cut);
      const ways = cutWays[kind];
      journal.fault(kind, who, `is cut off from ${ways.join(' and ')} ${seconds(milliseconds)}`);
      for (const way of ways) victim.cutOff(way, milliseconds);
      return;
    }
  }
}

function scale(world: World): void {
  const { coordinator, launcher, scenario, journal } = world;
  const { trainersMin, trainersMax } = scenario.plan;
  const wanted = world.draw('faults', [trainersMin, trainersMax]);
  if (!coordinator.isUp || scaleProblem(coordinator.state, wanted) !== null) return;
  journal.fault('scale', 'user', `wants ${wanted} trainers`);
  coordinator.post({ kind: 'scale', replicas: wanted });
  launcher.scale(wanted);
}

function resizeGroup(world: World): void {
  const { coordinator, scenario, journal } = world;
  const trainers = world.draw('faults', [scenario.plan.trainersMin, scenario.plan.shards]);
  if (!coordinator.isUp) return;
  journal.fault('resizeGroup', 'coordinator', `measures ${trainers} trainers as fastest`);
  coordinator.post({
    kind: 'groupMeasured',
    size: { stage: coordinator.state.cursor.stage, trainers, reason: 'measured' },
  });
}

function failTrainer(world: World, trainers: readonly TrainerProcess[], errors: ErrorCode[]): void {
  const code = trainers.length > 0 && errors.pop();
  if (!code) return;
  const victim = world.chance('faults').pick(trainers);
  world.journal.fault('nodeError', victim.name, `reports ${code}`);
  victim.fail(new ThawError(code, 'the node is faulty'));
}

function measureSpeeds(world: World, trainers: readonly TrainerProcess[]): void {
  const slowdowns = trainers.map(({ incarnation }) => [incarnation, world.chance('faults').pick([0.5, 1, 1, 3, 50])]);
  if (!world.coordinator.isUp) return;
  world.journal.fault('measureSpeed', 'coordinator', `measures the slowdowns ${slowdowns.join(' ')}`);
  world.coordinator.post({ kind: 'speedsMeasured', slowdowns: Object.fromEntries(slowdowns) });
}

/** Stops the job gracefully, and resumes it after it has exited. */
function end({ coordinator, journal }: World): void {
  if (coordinator.state.stopping !== null) return;
  journal.fault('orderedEnd', 'user', 'stops the job');
  coordinator.post({ kind: 'stop', reason: 'it was asked to' });
}

/**
 * Restarts the coordinator after a delay. Either its trainers exit too and the job resumes with new ones, or they
 * survive and the next coordinator takes over.
 */
export function restartLater(world: World, endsTrainers: boolean): void {
  const { coordinator, trainers, time, launcher } = world;
  const lateWords = coordinator.lastWords();
  coordinator.crash();
  if (endsTrainers) for (const trainer of [...trainers.values()]) trainer.kill(true);
  time.after(world.draw('faults', down), () => {
    coordinator.restart(!endsTrainers);
    const { plan, wanted } = coordinator.state;
    launcher.scale(endsTrainers ? plan.replicas : wanted);
    // The old coordinator was only paused: it wakes and resends its last messages before it learns that it was
    // replaced.
    time.after(world.draw('faults', frozen), () => {
      for (const trainer of trainers.values()) for (const words of lateWords(trainer.incarnation)) trainer.hear(words);
    });
  });
}

function endFaults({ trainers, journal, time, launcher, coordinator }: World): void {
  journal.note('user', `ends the faults after ${time.now / 1000} s`);
  coordinator.wake();
  for (const trainer of trainers.values()) {
    trainer.slowness = 1;
    trainer.wake();
    trainer.mend();
  }
  launcher.fill(0);
}

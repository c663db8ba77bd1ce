// Faults inside one trainer's TensorFlow, as a faulty GPU causes them: a hang, an abort, an error or a slowdown.
// A replacement may also start on a node that has no device, has another driver, or compiles for long.

import { writeFile } from 'node:fs/promises';
import {
  type EngineFault,
  engineFaultText,
  type NodeFault,
  nodeFaults,
  nodeFaultText,
} from '../../../support/engine-fault.ts';
import { always, atOnce, type Fault } from '../fault.ts';
import { killOne } from './signals.ts';

const badNodeMilliseconds = [5000, 20_000] as const;
const slowMilliseconds = [1000, 20_000] as const;

export const engineFaults = [
  ...(['hang', 'abort', 'error'] as const).map((effect) => engineFault(effect, ['compute', 'evaluate'])),
  ...(['hang', 'abort'] as const).map(passFault),
  engineFault('slow', ['compute']),
  ...nodeFaults.map(badNode),
];

function engineFault(effect: EngineFault['effect'], phases: readonly EngineFault['phase'][]): Fault {
  return {
    kind: `engine fault (${effect})`,
    isPossible: always,
    async inject(run, random) {
      const pids = await run.trainers();
      if (pids.length === 0) return null;
      const pid = random.pick(pids);
      const phase = random.pick(phases);
      await writeFile(run.engineFaultFile, engineFaultText({ effect, phase, pid }));
      const description = `trainer ${pid} gets the engine fault "${effect}" in ${phase}`;
      if (effect !== 'slow') return { description, victims: [pid], healed: atOnce };
      const healed = run.pause(random.between(...slowMilliseconds)).then(() => writeFile(run.engineFaultFile, ''));
      return { description, victims: [], healed };
    },
  };
}

/** The extraction pass precedes the first step. */
function passFault(effect: EngineFault['effect']): Fault {
  return {
    ...engineFault(effect, ['features']),
    kind: `engine fault (${effect} in the pass)`,
    when: { event: 'jobStarted', nth: 1, delayMilliseconds: 0 },
  };
}

function badNode(fault: NodeFault): Fault {
  return {
    kind: `bad node (${fault})`,
    isPossible: always,
    async inject(run, random) {
      // The first trainers determine the job's engine.
      if (run.steps.newest < 1) return null;
      await writeFile(run.engineFaultFile, nodeFaultText(fault));
      const killed = await killOne.inject(run, random);
      const milliseconds = random.between(...badNodeMilliseconds);
      return {
        description: `${killed?.description ?? 'no trainer runs'}, and new ones get "${fault}" for ${milliseconds} ms`,
        victims: killed?.victims ?? [],
        healed: run.pause(milliseconds).then(() => writeFile(run.engineFaultFile, '')),
      };
    },
  };
}

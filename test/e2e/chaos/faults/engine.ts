// Faults inside one trainer's TensorFlow, as a faulty GPU causes them: a hang, an abort, an error or a slowdown.

import { writeFile } from 'node:fs/promises';
import { type EngineFault, engineFaultText } from '../../../support/engine-fault.ts';
import { always, atOnce, type Fault } from '../fault.ts';

const slowMilliseconds = [1000, 20_000] as const;

export const engineFaults = (['hang', 'abort', 'error', 'slow'] as const).map(engineFault);

function engineFault(effect: EngineFault['effect']): Fault {
  return {
    kind: `engine fault (${effect})`,
    isPossible: always,
    async inject(run, random) {
      const pids = await run.trainers();
      if (pids.length === 0) return null;
      const pid = random.pick(pids);
      const phase = effect === 'slow' ? 'compute' : random.pick(['compute', 'evaluate'] as const);
      await writeFile(run.engineFaultFile, engineFaultText({ effect, phase, pid }));
      const description = `trainer ${pid} gets the engine fault "${effect}" in ${phase}`;
      if (effect !== 'slow') return { description, victims: [pid], healed: atOnce };
      const healed = run.pause(random.between(...slowMilliseconds)).then(() => writeFile(run.engineFaultFile, ''));
      return { description, victims: [], healed };
    },
  };
}

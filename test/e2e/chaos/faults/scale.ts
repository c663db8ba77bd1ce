// Changes the number of trainers with `thaw scale`. Surplus trainers leave gracefully, so none is lost.

import { always, type Fault } from '../fault.ts';

const trainersMax = 4;

export const scale: Fault = {
  kind: 'thaw scale',
  isPossible: always,
  async inject(run, random) {
    const wanted = random.between(1, trainersMax);
    return scaleTo(wanted).inject(run, random);
  },
};

export function scaleTo(wanted: number): Fault {
  return {
    kind: scale.kind,
    isPossible: always,
    async inject(run) {
      const healed = run.thaw(['scale', run.out, String(wanted)]);
      return { description: `scaled to ${wanted} trainers`, victims: [], healed };
    },
  };
}

// Events and report.json count epochs from 0 over the whole job. The terminal and the pages count them from 1
// within their stage.

import type { Report, StageReport } from './report.ts';

export interface StageStart {
  readonly name: string;
  /** Job-global number of the stage's first epoch. */
  readonly firstEpoch: number;
}

export interface Staged<Stage extends StageStart = StageStart> {
  readonly stages: readonly Stage[];
}

/** The stage that a job-global epoch belongs to. */
export function stageOf<Stage extends StageStart>({ stages }: Staged<Stage>, epoch: number): Stage | undefined {
  return stages.findLast(({ firstEpoch }) => firstEpoch <= epoch);
}

/** Number of a job-global epoch within its stage, from 1. */
export function epochInStage(run: Staged, epoch: number): number {
  return epoch - (stageOf(run, epoch)?.firstEpoch ?? 0) + 1;
}

/** Names a job-global epoch: `epoch 3`, or `epoch 3 of stage "all"` in a run with several stages. */
export function epochText(run: Staged, epoch: number): string {
  const stage = run.stages.length > 1 ? stageOf(run, epoch) : undefined;
  return `epoch ${epochInStage(run, epoch)}${stage ? ` of stage "${stage.name}"` : ''}`;
}

/** Adds each stage's first epoch. `epochsOf` returns the number of epochs that a stage has trained. */
export function withFirstEpochs<Stage>(stages: readonly Stage[], epochsOf: (stage: Stage) => number) {
  let next = 0;
  return stages.map((stage) => {
    const firstEpoch = next;
    next += epochsOf(stage);
    return { ...stage, firstEpoch };
  });
}

/** The stages of a report, for the functions above. */
export function stagesOfReport({ stages }: Pick<Report, 'stages'>): Staged<StageReport & StageStart> {
  return { stages: withFirstEpochs(stages, ({ epochs }) => epochs) };
}

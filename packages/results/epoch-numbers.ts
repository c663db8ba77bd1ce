// Events and report.json count epochs from 0 over the whole job. People read them from 1 within their stage.

export interface StageStart {
  readonly name: string;
  /** Job-global number of the stage's first epoch. */
  readonly firstEpoch: number;
}

interface Staged<Stage extends StageStart = StageStart> {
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

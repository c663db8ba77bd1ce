// Measures how soon a trainer that joins in the middle of an unfrozen stage trains. Its features are in a bucket.

import { type Disturbance, isTraining, runJob, type Setup, streamedFeatures } from './scenarios.ts';
import { fourBlocks, slowed } from './unfrozen.ts';

const localSteps = 2;
const gpuSlowdown = 100;

export async function measureJoin(setup: Setup) {
  const { job, options } = fourBlocks(setup, { localSteps, epochs: Math.ceil(2560 / setup.clips) });
  const times = { roundSeconds: 0, admittedSeconds: 0, firstRoundSeconds: 0 };
  const disturb: Disturbance = async (running) => {
    const eventsOf = (kind: string) => running.events().filter((event) => event.kind === kind);
    const reach = async (step: number): Promise<number> => {
      await running.until(({ progress }) => Number(progress?.step) >= step);
      return Date.now() / 1000;
    };
    const { progress } = await running.until((status) => isTraining(status) && eventsOf('stageStarted').length === 2);
    // The first round compiles the stage.
    const warm = Number(progress?.step) + localSteps;
    const start = await reach(warm);
    times.roundSeconds = (await reach(warm + localSteps)) - start;
    await running.scale(2);
    const joint = () =>
      running
        .events()
        .flatMap((one) => (one.kind === 'generationStarted' && one.trainers.length === 2 ? [one] : []))[0];
    await running.until(() => joint() !== undefined);
    const ready = Date.parse(String(eventsOf('trainerReady').at(-1)?.at)) / 1000;
    times.admittedSeconds = Date.parse(String(joint()?.at)) / 1000 - ready;
    times.firstRoundSeconds = (await reach(Number(joint()?.firstStep) + localSteps - 1)) - ready;
  };
  const gpu = { ...slowed(setup, gpuSlowdown).gpu };
  await runJob({ ...job, gpu }, { ...options, replicas: 1, trainers: streamedFeatures, disturb });
  return { clips: setup.clips, gpuSlowdown, ...times };
}

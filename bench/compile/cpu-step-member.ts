// Prints the CPU milliseconds per clip of a job's last stage. The argument is the job's folder.

import type { PreparedStage } from '@thaw/plan/prepared-job.ts';
import { spreadOf } from '../harness/statistics.ts';
import { openStages, prepareFolder } from './prepared-step.ts';

const [passes, clips] = [3, 16];

const prepared = await prepareFolder(process.argv[2] as string, ['trainers.threads=1']);
const stage = prepared.stages.at(-1) as PreparedStage;
const { program, batch } = (await openStages(prepared, 'off')).open(stage);
// The first call compiles.
const { gradient } = program.gradients(batch);
const times = Array.from({ length: passes }, () => {
  const before = process.cpuUsage();
  for (let done = 0; done < clips; done += stage.stage.microBatch) program.gradients(batch, gradient);
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000 / clips;
});
console.log(spreadOf(times).median);
process.exit(0);

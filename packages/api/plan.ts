// The planning API: describes a job without training it.

import type { PlanSummary } from '@thaw/plan/plan-summary.ts';
import { type CommonOptions, startCommand } from './command.ts';
import { type Job, withJobFile } from './job-file.ts';

export interface PlanOptions extends CommonOptions {
  /** Number of trainers to plan for. */
  readonly trainers?: number;
}

/** The output of `thaw plan --json`: stages, tensors, sizes and memory estimates. */
export type Plan = PlanSummary;

/** Opens the model and the dataset and returns the plan. Throws ThawError if the job cannot be trained. */
export async function plan(job: Job, options: PlanOptions = {}): Promise<Plan> {
  const trainers = options.trainers === undefined ? [] : ['--trainers', String(options.trainers)];
  const lines: string[] = [];
  const read = (file: string): AsyncIterable<string> => linesOf(['plan', file, '--json', ...trainers], options);
  for await (const line of withJobFile(job, options.cwd, read)) lines.push(line);
  return JSON.parse(lines.join('\n')) as Plan;
}

async function* linesOf(args: readonly string[], options: CommonOptions): AsyncGenerator<string> {
  const command = startCommand(args, options);
  yield* command.lines();
  await command.ended;
}

// Warns about options of `thaw run` that the job or another option leaves without effect. Pure.

import type { ParsedJob } from '@thaw/job/parse.ts';
import { valueAt } from '@thaw/job/problems.ts';
import { epochsField, setField } from '@thaw/job/set-fields.ts';
import { fieldOverrides } from '@thaw/terminal/command/options.ts';
import { defaultListenAddress, type RunOptions } from './run-options.ts';

/** The fields of a job that each stage can override, with the stage's field. */
const stageOverrides = [
  [/^train\.optimizer\.\w+\.learningRate$/, 'learningRate'],
  [/^train\.microBatch$/, 'microBatch'],
  [/^train\.localSteps$/, 'localSteps'],
  [/^train\.ema\b/, 'ema'],
] as const;

/** `options` are those of the command line, without the overrides that a resume inherits. */
export function idleOptionWarnings({ job }: Pick<ParsedJob, 'job'>, options: RunOptions): string[] {
  const warnings = fieldOverrides(options).flatMap((override) => {
    const reason = idleReason(job.spec, override, options);
    if (reason !== null) return [`${override} has no effect, because ${reason}`];
    const { path, value } = setField(override);
    const isAboveAll = job.spec.train.schedule?.stages?.every(({ epochs = 0 }) => epochs < Number(value));
    if (path[1] !== epochsField || !isAboveAll) return [];
    return [
      `${override} only caps the epochs of listed stages; to raise them, use --set train.schedule.stages[N].epochs`,
    ];
  });
  if (options.fresh && options.resume !== undefined)
    warnings.push('--fresh does not repeat the stages before the checkpoint; to start over, use --overwrite --fresh');
  return warnings;
}

function idleReason({ train }: ParsedJob['job']['spec'], override: string, options: RunOptions): string | null {
  const field = setField(override).path.slice(1).join('.');
  if (field === 'output.uri' && (options.out ?? options.resume) !== undefined)
    return `${options.resume === undefined ? '--out' : '--resume'} sets the output folder`;
  if (field === 'trainers.replicas' && options.trainers !== undefined) return '--trainers sets the number of trainers';
  if (options.finish && (field === epochsField || field.startsWith('train.')))
    return '--finish skips the remaining training';
  const stages = train.schedule?.stages;
  if (!stages) return null;
  const [, own] = stageOverrides.find(([pattern]) => pattern.test(field)) ?? [];
  const isOverridden = own !== undefined && stages.every((stage) => valueAt(stage, [own]) !== undefined);
  return isOverridden ? `every stage has its own ${own}; use --set train.schedule.stages[N].${own}` : null;
}

/** Trials come and go on ports of their own, so no other machine could join them. */
export function idleSweepWarnings({ listen, insecurePlaintext }: RunOptions): string[] {
  const given = [
    ...(listen === defaultListenAddress ? [] : ['--listen']),
    ...(insecurePlaintext ? ['--insecure-plaintext'] : []),
  ];
  return given.map((option) => `${option} has no effect, because the trials of a sweep accept only local connections`);
}

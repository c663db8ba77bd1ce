// The command `thaw validate JOB`, which runs all pre-training checks and prints the digest of a valid job. It starts
// no run and writes no output folder. Errors include the file, line and column.

import { type ClassCounts, classCounts, classSummary } from '@thaw/common/data/class-counts.ts';
import type { DataReading } from '@thaw/common/data/data-reading.ts';
import type { Digest } from '@thaw/common/data/digest.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { regularStages } from '@thaw/schedule/resolved-stage.ts';
import { parseSweep } from '@thaw/sweep/parse-sweep.ts';
import { nounOf } from '@thaw/tasks/tasks.ts';
import { addFieldOptions, type FieldOptions, fieldOverrides } from '@thaw/terminal/command/options.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';
import { planSweep } from '../sweep/plan-sweep.ts';
import { readSweepFile } from '../sweep/read-sweep.ts';
import { isForSweep } from '../sweep/sweep-command.ts';
import { readingText } from '../view/reading-text.ts';
import { parseFile, prepareFile } from './prepare-file.ts';

interface ValidateOptions extends FieldOptions {
  readonly syntax: boolean;
  readonly json: boolean;
}

/** Summary of a valid job. With --syntax, only the name and task are known. */
interface Summary {
  readonly name: string;
  readonly task: TaskName;
  readonly classes?: readonly string[];
  readonly classSamples?: readonly ClassCounts[];
  readonly samples?: PreparedJob['plan']['samples'];
  readonly stages?: readonly string[];
  readonly jobDigest?: Digest;
  readonly reading?: DataReading | undefined;
  readonly warnings?: readonly string[];
}

export function validateCommand(world: World): Command {
  const command = new Command('validate')
    .description('check a job file, its model and its dataset')
    .argument('<job>', 'job file (YAML)')
    .option('--syntax', 'check only the file, without opening the model or the dataset', false)
    .option('--json', 'print JSON', false)
    .action(async (job: string, options: ValidateOptions) => {
      if (await isForSweep(world, job)) {
        const { facts, words } = await sweepSummary(world, job, options);
        const output = options.json
          ? JSON.stringify({ file: job, valid: true, ...facts }, null, 2)
          : `${job}: valid: ${facts.name}, ${words}`;
        return void writeText(world.stdout, `${output}\n`);
      }
      const summary = options.syntax
        ? syntaxSummary(await parseFile(world, job, options))
        : fullSummary(await prepareFile(world, job, { set: fieldOverrides(options) }));
      const json = { file: job, valid: true, ...summary };
      writeText(
        world.stdout,
        options.json ? `${JSON.stringify(json, null, 2)}\n` : `${job}: valid: ${printed(summary)}\n`,
      );
    });
  return addFieldOptions(command);
}

async function sweepSummary(world: World, file: string, options: ValidateOptions) {
  const choice = { set: fieldOverrides(options) };
  if (options.syntax) {
    const { name } = parseSweep(await readSweepFile(world, file, choice)).sweep.metadata;
    return { facts: { name }, words: 'a sweep; model and data were not opened' };
  }
  const { text: _text, ...plan } = await planSweep(world, file, choice);
  return { facts: plan, words: `a sweep of ${plural(plan.trials, 'trial')}` };
}

function syntaxSummary({ job: { metadata, spec } }: ParsedJob): Summary {
  return { name: metadata.name, task: spec.task };
}

function fullSummary({ job, jobDigest, plan, manifest }: PreparedJob): Summary {
  const { samples, stages, reading, warnings = [] } = plan;
  const { classes } = manifest;
  const names = regularStages(stages).map(({ name }) => name);
  const classSamples = classCounts(manifest);
  return {
    name: job.name,
    task: job.task,
    classes,
    classSamples,
    samples,
    stages: names,
    jobDigest,
    reading,
    warnings,
  };
}

function printed({ name, task, classSamples, samples, stages, jobDigest, reading, warnings = [] }: Summary): string {
  if (!classSamples || !samples || !stages || !jobDigest) return `${name}, ${task}; model and data were not opened`;
  const { train, validation, test } = samples;
  const parts = [
    name,
    task,
    ...classSummary(classSamples),
    `${train} train / ${validation} validation / ${test} test ${nounOf(task)}s`,
    `${stages.length === 1 ? '1 stage' : `${stages.length} stages`} (${stages.join(', ')})`,
    jobDigest,
  ];
  return [
    parts.join(', '),
    ...readingText(reading),
    ...warnings.map((warning) => plainText(`warning: ${warning}`)),
  ].join('\n');
}

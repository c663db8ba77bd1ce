// The command `thaw model check OUT`, which runs a language model's exports in their target runtimes and compares the
// outputs with Thaw's. Other commands run the same check after they write an export.

import path from 'node:path';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Format } from '@thaw/graph/export-formats.ts';
import { type EngineChoice, engineOption } from '@thaw/inference/model/engine-choice.ts';
import { openTrainedModel } from '@thaw/inference/model/open-trained-model.ts';
import type { ExportCheck } from '@thaw/results/export-check.ts';
import { questionsMax } from '@thaw/tasks/modalities/texts/held-out-questions.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { positiveInteger } from '@thaw/terminal/command/options.ts';
import { typedPath } from '@thaw/terminal/command/paths.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command, Option } from 'commander';
import { checkExports, programsOf, promptsAfterExport } from '../export-check/check-exports.ts';
import { checkText, faultOf, isFault } from '../export-check/check-text.ts';
import { exportRuntimes } from '../export-check/runtimes.ts';
import type { RunEnding, RunView } from '../view/run-view.ts';

interface CheckOptions {
  readonly format?: Format;
  readonly questions: number;
  readonly engine: EngineChoice;
  readonly json: boolean;
}

const checkedFormats = exportRuntimes.map(({ format }) => format);

export function checkCommand(world: World): Command {
  return new Command('check')
    .description("run a language model's exports on held-out prompts in their target runtimes, and compare with Thaw")
    .argument('<out>', 'output folder of a finished run')
    .addOption(new Option('--format <name>', 'check only this format instead of all exports').choices(checkedFormats))
    .option('--questions <count>', 'maximum number of prompts', positiveInteger, questionsMax)
    .option('--json', 'print one JSON object, with an entry in `checks` for each export', false)
    .addOption(engineOption())
    .action((out: string, options: CheckOptions) => check(world, out, options));
}

async function check(world: World, given: string, { format, json, ...options }: CheckOptions): Promise<void> {
  const out = path.resolve(world.cwd, given);
  const formats = format && [format];
  if (programsOf(out, formats).length === 0) throw await nothingToCheck(world, out, format);
  const report = (message: string): void => writeText(world.stderr, `${message}\n`);
  const checks = await checkExports(world, out, { ...options, formats, report });
  if (json) writeText(world.stdout, `${JSON.stringify({ checks }, null, 2)}\n`);
  else printChecks(world, out, checks, world.stdout);
  const fault = faultOf(checks);
  if (fault) throw fault;
  if (checks.some(({ outcome }) => outcome === 'same')) return;
  const names = checks.map(({ program }) => program).join(' or ');
  throw new ThawError('SetupMissing', `nothing was checked; expected ${names} on this machine`);
}

async function nothingToCheck(world: World, out: string, format: Format | undefined): Promise<ThawError> {
  const { task } = await openTrainedModel(out, world);
  const shown = typedPath(world, out);
  if (!objectiveOf(task).predictions.isGenerative) {
    const found = `found a model trained for ${task}, which cannot generate text`;
    return new ThawError('NotSupported', `${shown}: ${found}; expected languageModeling or chat`);
  }
  if (programsOf(out).length === 0)
    return new ThawError(
      'SourceNotFound',
      `${shown}: found no exported model with a questions.json; run the job again`,
    );
  const command = `${world.command} model export ${shown} --format ${format}`;
  return new ThawError('SourceNotFound', `${shown}: found no ${format} export; \`${command}\` writes it`);
}

/** Prints a line for each check that did not fail. Failures are reported by the thrown error. */
function printChecks(world: World, out: string, checks: readonly ExportCheck[], stream: NodeJS.WriteStream): void {
  for (const one of checks) if (!isFault(one)) writeText(stream, `${checkText(one, recheckCommand(world, out))}\n`);
}

function recheckCommand(world: World, out: string): string {
  return `${world.command} model check ${typedPath(world, out)}`;
}

/** Checks newly exported formats and reports to stderr. Throws ExportDiffers. */
export async function checkNewExports(world: World, out: string, formats: readonly Format[]): Promise<void> {
  const report = (message: string): void => writeText(world.stderr, `${message}\n`);
  const checks = await checkExports(world, out, { formats, questions: promptsAfterExport, report });
  printChecks(world, out, checks, world.stderr);
  const fault = faultOf(checks);
  if (fault) throw fault;
}

/** Adds the export checks to a run's outcome. A check that cannot be run does not fail the run. */
export async function withExportChecks(
  world: World,
  out: string,
  ending: RunEnding,
  view: RunView,
): Promise<RunEnding> {
  if (ending.kind !== 'succeeded') return ending;
  const report = (message: string): void => view.starting(message);
  const checks = await checkExports(world, out, { questions: promptsAfterExport, report }).catch((thrown: unknown) => {
    const about = { outcome: 'unchecked', reason: toThawError(thrown).message } as const;
    return programsOf(out).map(({ format, name }) => ({ format, program: name, ...about }));
  });
  const command = recheckCommand(world, out);
  const fault = faultOf(checks);
  if (!fault) return checks.length > 0 ? { ...ending, checked: { checks, command } } : ending;
  const savedText = `Training succeeded, and the complete output is in ${ending.out}; \`${command}\` repeats the check.`;
  return { kind: 'failed', code: fault.code, message: fault.message, kept: savedText, logLines: [] };
}

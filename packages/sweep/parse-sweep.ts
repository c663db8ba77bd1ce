// Parses a sweep file and builds each trial's job: the base job with the trial's hyperparameter values applied.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { FieldPath, Problem } from '@thaw/common/schema/problem.ts';
import type { Fields } from '@thaw/common/text/parsed-fields.ts';
import { checkJob, isWithin, printPath } from '@thaw/job/parse.ts';
import { problemsOf } from '@thaw/job/problems.ts';
import type { JobFile } from '@thaw/job/schema/job.ts';
import { fieldPath, setField, withFields } from '@thaw/job/set-fields.ts';
import { completedJob, nameOf } from '@thaw/job/short-form.ts';
import { readYamlFile } from '@thaw/job/yaml-file.ts';
import { parseDocument } from 'yaml';
import { type Parameter, type Settings, type SweepFile, sweepKind, sweepSchema } from './schema.ts';
import { valueAt } from './search-space.ts';
import { searchOf } from './suggest.ts';

export interface TrialJob {
  /** The job as a FineTuneJob resource for Kubernetes, without defaults applied. */
  readonly given: object;
  readonly job: JobFile;
}

/** Name of a trial's job. */
export function trialName({ metadata }: { readonly metadata: { readonly name: string } }, number: number): string {
  return `${metadata.name}-${number}`;
}

export interface ParsedSweep {
  readonly sweep: SweepFile;
  /** The sweep as a FineTuneSweep resource for Kubernetes, with its job inlined and without defaults applied. */
  readonly given: object;
  readonly fileName: string;
  /** Builds a trial's job. Throws JobInvalid if the values do not form a valid job. */
  trialJob(name: string, settings: Settings): TrialJob;
}

/** The file of a sweep, as it was read. */
export interface GivenSweep {
  readonly text: string;
  readonly fileName: string;
  /** The job file that the sweep names; null where it holds the job itself. */
  readonly named: { readonly text: string; readonly fileName: string } | null;
  /** Command-line overrides of the job's fields. */
  readonly set: readonly string[];
}

/** Matches a sweep's `kind` line even in invalid YAML, so that the sweep parser reports the errors. */
const kindLine = new RegExp(`^kind:\\s*["']?${sweepKind}["']?\\s*(#.*)?$`, 'm');

/** Whether the text is a sweep file. Anything else is parsed as a job. */
export function isSweep(text: string): boolean {
  const isJson = text.trimStart().startsWith('{');
  return isJson ? parseDocument(text).get('kind') === sweepKind : kindLine.test(text);
}

/** Path of the job file that the sweep names in place of a job; null where it holds the job itself. */
export function namedJob(text: string, fileName: string): string | null {
  const { spec } = readYamlFile(text, fileName, `a ${sweepKind}`).value as {
    readonly spec?: { readonly job?: unknown };
  };
  return typeof spec?.job === 'string' ? spec.job : null;
}

/** Reads only a sweep's name and namespace, because the rest may need command-line overrides. Throws JobInvalid. */
export function sweepIdentity(text: string, fileName: string): Pick<SweepFile['metadata'], 'name' | 'namespace'> {
  const file = readYamlFile(text, fileName, `a ${sweepKind}`);
  const metadata = { name: nameOf(fileName), ...fieldsIn(fieldsIn(file.value).metadata) };
  const { data, error } = sweepSchema.shape.metadata.safeParse(metadata);
  if (data) return data;
  throw new ThawError('JobInvalid', `${file.locate(['metadata'], false)}: metadata: ${error.issues[0]?.message}`);
}

/** Parses a sweep. Throws JobInvalid with every problem and its location. */
export function parseSweep({ text, fileName, named, set }: GivenSweep): ParsedSweep {
  const file = readYamlFile(text, fileName, `a ${sweepKind}`);
  const jobFile = named && readYamlFile(named.text, named.fileName, 'a FineTuneJob');
  const value = file.value as Fields;
  const spec = fieldsIn(value.spec);
  const base = completedJob(jobFile ? jobFile.value : { spec: spec.job }, named?.fileName ?? fileName);
  const baseSpec = fieldsIn(withFields(base.value, set.map(setField))).spec;
  const whole = {
    apiVersion: 'thaw.dev/v1alpha1',
    ...value,
    metadata: { name: nameOf(fileName), ...fieldsIn(value.metadata) },
    spec: { ...spec, job: baseSpec },
  };
  const position = ({ path, atKey }: Problem): string => {
    const [outer, inner, ...rest] = path;
    if (outer !== 'spec' || inner !== 'job') return file.locate(path, atKey ?? false);
    const jobPath = base.pathInFile(['spec', ...rest]);
    if (jobFile) return jobFile.locate(jobPath, atKey ?? false);
    return file.locate(['spec', 'job', ...jobPath.slice(1)], atKey ?? false);
  };
  const formatProblem = (problem: Problem): string =>
    `${position(problem)}: ${printPath(problem.path)}: ${problem.message}`;
  const checked = sweepSchema.safeParse(whole);
  const problems = checked.success ? crossProblems(checked.data) : problemsOf(checked.error.issues, whole);
  if (problems.length > 0) throw new ThawError('JobInvalid', problems.slice(0, 20).map(formatProblem).join('\n'));
  const sweep = checked.data as SweepFile;
  const trialJob = (name: string, settings: Settings): TrialJob => {
    const fields = Object.entries(settings).map(([field, chosen]) => {
      const at = position({ path: ['spec', 'parameters', field], message: '' });
      return { path: fieldPath(field), value: chosen, text: `${at}: ${field}: ${JSON.stringify(chosen)}` };
    });
    const { value: completed } = completedJob(
      withFields({ ...fieldsIn(base.value), metadata: { name }, spec: baseSpec }, fields),
      fileName,
    );
    const formatJobProblem = ({ path, message, atKey }: Problem): string => {
      const set = fields.findLast((field) => isWithin(path, field.path));
      return set
        ? `${set.text}: ${message}`
        : formatProblem({ path: ['spec', 'job', ...path.slice(1)], message, atKey: atKey ?? false });
    };
    const job = checkJob(completed, formatJobProblem);
    if (job.spec.repeat) throw new ThawError('JobInvalid', formatJobProblem(repeatProblem));
    if (job.spec.output.modelUri) {
      const message = 'all trials of a sweep would write to this folder; remove the field, and add it to best.yaml';
      throw new ThawError('JobInvalid', formatJobProblem({ path: ['spec', 'output', 'modelUri'], message }));
    }
    return { given: completed as object, job };
  };
  const parsed: ParsedSweep = { sweep, given: whole, fileName, trialJob };
  jobsOfValues(parsed); // validates every value now, so that a typo cannot fail the sweep hours later
  return parsed;
}

function fieldsIn(value: unknown): Fields {
  return value !== null && typeof value === 'object' ? (value as Fields) : {};
}

function crossProblems({ spec }: SweepFile): Problem[] {
  const at = (...path: FieldPath): FieldPath => ['spec', ...path];
  const ranges = Object.entries(spec.parameters).flatMap(([field, parameter]) => {
    const [kind, range] = Object.entries(parameter)[0] as [string, { readonly min: number; readonly max: number }];
    if (kind === 'values' || range.min < range.max) return [];
    const message = `found min ${range.min} and max ${range.max}; expected the smaller one first`;
    return [{ path: at('parameters', field, kind), message }];
  });
  const problems = spec.testAll && spec.halving ? [...ranges, testAllWithHalvingProblem] : ranges;
  const continuous = Object.entries(spec.parameters).filter(([, { uniform, logUniform }]) => uniform ?? logUniform);
  if (searchOf(spec) !== 'grid' || continuous.length === 0) return problems;
  const [field] = continuous[0] as [string, Parameter];
  const message =
    'grid search cannot use a continuous range; use a list such as `values: [1e-4, 1e-3]`, or another search';
  return [...problems, { path: at('parameters', field), message }];
}

const repeatProblem: Problem = {
  path: ['spec', 'repeat'],
  message: "a sweep's trials run once, so its job cannot have repeat; add repeat to the sweep's best.yaml instead",
  atKey: true,
};

const testAllWithHalvingProblem: Problem = {
  path: ['spec', 'testAll'],
  message: 'testAll cannot be combined with halving, which stops most trials early; remove one of the two',
};

/**
 * Builds a job for each listed value and each end of a range, with all other parameters at their first value. Throws if
 * any job is invalid.
 */
export function jobsOfValues({ sweep, trialJob }: ParsedSweep): TrialJob[] {
  const fields = Object.entries(sweep.spec.parameters);
  const first = Object.fromEntries(fields.map(([field, parameter]) => [field, valueAt(parameter, 0)]));
  return fields.flatMap(([field, parameter]) => {
    const values = parameter.values ?? [0, 1 - Number.EPSILON].map((position) => valueAt(parameter, position));
    return values.map((value) => trialJob(sweep.metadata.name, { ...first, [field]: value }));
  });
}

// Reads a job file: YAML to a checked JobFile. All problems are reported at once, each with its line and column;
// nothing is guessed and nothing is ignored.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { standardName } from '@thaw/common/schema/aliases.ts';
import type { FieldPath, Problem } from '@thaw/common/schema/problem.ts';
import { crossProblems } from './cross-checks.ts';
import { notSupported } from './not-supported.ts';
import { problemsOf, valueAt } from './problems.ts';
import { type JobFile, jobSchema } from './schema/job.ts';
import { setField, withFields } from './set-fields.ts';
import { completedJob } from './short-form.ts';
import { readYamlFile } from './yaml-file.ts';

export interface ParsedJob {
  readonly job: JobFile;
  /** The job as it was written, in the form that a cluster takes, without defaults. */
  readonly given: unknown;
  readonly fileName: string;
  /** A field's location as `file:line:column: path`, for problems found later, once the model and data are loaded. */
  where(path: FieldPath): string;
}

const problemsShownMax = 20;

/** Parses a job file. `set`: command-line overrides. Throws JobInvalid with every problem, or NotSupported. */
export function parseJobFile(text: string, fileName: string, set: readonly string[] = []): ParsedJob {
  const file = readYamlFile(text, fileName, 'a FineTuneJob');
  const fields = set.map(setField);
  const completed = completedJob(file.value, fileName);
  // Expand the short form again, for sources given on the command line.
  const given = completedJob(withFields(completed.value, fields), fileName).value;
  const where = (path: FieldPath, atKey = false): string => {
    const override = fields.findLast(
      (field) =>
        isWithin(path, field.path) ||
        // An unknown key in the override's path that is not in the file.
        (atKey && isWithin(field.path, path) && valueAt(completed.value, path) === undefined),
    );
    const at = override ? override.text : file.locate(completed.pathInFile(path), atKey);
    return `${at}: ${printPath(path) || 'the file'}`;
  };
  const job = checkJob(given, ({ path, message, atKey }) => `${where(path, atKey)}: ${message}`);
  return { job, given, fileName, where };
}

/** Whether `path` is `outer` or a field nested in it. */
export function isWithin(path: FieldPath, outer: FieldPath): boolean {
  return outer.every((part, i) => part === path[i]);
}

/** Validates a job. The callback formats a problem with its location. Throws JobInvalid or NotSupported. */
export function checkJob(value: unknown, formatProblem: (problem: Problem) => string): JobFile {
  const result = jobSchema.safeParse(value);
  const problems = result.success
    ? crossProblems(result.data).map((problem) => asWritten(problem, value))
    : problemsOf(result.error.issues, value);
  if (problems.length > 0) {
    throw invalid(formatProblems(problems, formatProblem), problems);
  }
  const job = result.data as JobFile;
  const [missing, ...others] = notSupported(job);
  if (missing) throw new ThawError('NotSupported', [missing, ...others].map(formatProblem).join('\n'));
  return job;
}

/** Changes a problem's path from the stored name of a field to the spelling in the job. */
function asWritten(problem: Problem, job: unknown): Problem {
  const path = problem.path.map((part) => (typeof part === 'string' ? standardName(part) : part));
  return valueAt(job, path) === undefined ? problem : { ...problem, path };
}

function formatProblems<T>(problems: readonly T[], formatProblem: (problem: T) => string): string {
  const shown = problems.slice(0, problemsShownMax).map(formatProblem);
  const more = problems.length > shown.length ? [`and ${problems.length - shown.length} more`] : [];
  return [...shown, ...more].join('\n');
}

function invalid(message: string, problems: readonly Problem[] = []): ThawError {
  return new ThawError('JobInvalid', message, { data: { fields: problems.map(({ path }) => printPath(path)) } });
}

export function printPath(path: FieldPath): string {
  return path.map((part, i) => (typeof part === 'number' ? `[${part}]` : i === 0 ? part : `.${part}`)).join('');
}

// The command `thaw predict OUT FILE…`, which says what the model of a finished run answers for new samples. They are
// read as in training. Files that cannot be read are listed and counted, and make the exit status 1; the others are
// predicted all the same.

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { readSampleFile } from '@thaw/common/data/sample-file.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { CutText, Modality } from '@thaw/common/modalities/modality.ts';
import { readText } from '@thaw/common/modalities/texts/read-text.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { askCommand, modalityOf, objectiveOf } from '@thaw/common/tasks.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { Command } from 'commander';
import { scoreNumber, wholeNumber } from '../arguments/options.ts';
import { shownPath, typedPath } from '../arguments/paths.ts';
import { answerLines } from '../inference/answer-lines.ts';
import { answerSamples } from '../inference/answer-samples.ts';
import type { NamedAnswer } from '../inference/answers-csv.ts';
import { answersFile } from '../inference/answers-file.ts';
import { type AskedModel, askModel } from '../inference/ask-model.ts';
import type { AskedSample } from '../inference/asked-rows.ts';
import { type EngineChoice, engineOption } from '../inference/engine-choice.ts';
import { foundRegions, type RegionOptions } from '../inference/found-regions.ts';
import { fromStdin, listFiles, type NamedFile } from '../inference/list-files.ts';
import { type Asking, listQuestions } from '../inference/list-questions.ts';
import type { AnsweredVideo } from '../inference/moments-csv.ts';
import { openResult, type Result, readsPairs } from '../inference/open-result.ts';
import { type FilePrediction, lessSureHint, predictionTable } from '../inference/prediction.ts';
import { progressLine } from '../inference/progress-line.ts';
import { defaultColumns } from '../inference/text-columns.ts';
import { writeMoments } from '../inference/write-moments.ts';
import { plainText } from '../view/display-width.ts';
import { takesColour } from '../view/view-mode.ts';
import { writeLines, writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';

interface PredictOptions extends RegionOptions, Asking {
  readonly top: number;
  readonly json: boolean;
  /** File to write for a spreadsheet. */
  readonly csv?: string;
  readonly engine: EngineChoice;
}

export function predictCommand(world: World): Command {
  return new Command('predict')
    .description('what a finished model says about files')
    .argument('<out>', 'output folder of a finished run')
    .argument('[file...]', 'files, folders of them, lists of texts; - or none: what stdin holds')
    .option('--top <k>', 'labels shown for a file, where it has probabilities', wholeNumber, 3)
    .option('--csv <file>', 'write everything that the model answers to a file for a spreadsheet')
    .option('--question <text>', 'of models that answer questions: asked of each text')
    .option('--context <text>', 'the text that it is asked of, in place of a file')
    .option(
      '--draw <folder>',
      'of objects and regions: pictures with what was found marked on them; of moments: a page that plays them',
    )
    .option('--masks <folder>', 'masks as PNG, with the number of a class or an object for each pixel')
    .option('--score <min>', 'of objects: the lowest score, from 0 to 1', scoreNumber)
    .option('--json', 'one JSON object a line, with everything that the model answers', false)
    .addOption(engineOption())
    .action((out: string, names: string[], options: PredictOptions) => predict(world, { out, names, options }));
}

interface Request {
  readonly out: string;
  readonly names: readonly string[];
  readonly options: PredictOptions;
}

async function predict(world: World, { out, names: typed, options }: Request): Promise<void> {
  const result = await openResult(path.resolve(world.cwd, out), world);
  if (objectiveOf(result.task).answers.areTexts) {
    const asked = `${world.command} ${askCommand(typedPath(world, path.resolve(world.cwd, out)), result.task)}`;
    throw new ThawError('ModelInvalid', `${out}: found a language model, which writes texts on; expected \`${asked}\``);
  }
  const writeCsv = options.csv === undefined ? undefined : await answersFile(path.resolve(world.cwd, options.csv));
  const modality = modalityOf(result.task);
  const names = typed.length > 0 || options.context !== undefined ? typed : [stdinOf(world, modality)];
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-predict-'));
  try {
    const piped = names.includes(fromStdin) ? [await stdinAsFile(world, folder)] : [];
    const given = names.filter((name) => name !== fromStdin);
    const { files, unreadable } = hasQuestions(result.task, options)
      ? await listQuestions(
          [...given.map((name) => ({ name, file: path.resolve(world.cwd, name) })), ...piped],
          options,
          {
            ...world,
            cacheDirectory: folder,
            of: modality,
          },
        )
      : await listFiles(given, { ...world, columns: result.columns, hasPairs: readsPairs(result) }, modality).then(
          (listed) => ({
            ...listed,
            files: [...listed.files, ...piped],
          }),
        );
    const listed = { result, engine: options.engine, unreadable, files, folder };
    await askModel(world, listed, (asked) => predictAll(world, { ...asked, result, options, writeCsv }));
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Whether the user asks questions. Throws ModelInvalid where the model answers none. */
function hasQuestions(task: TaskName, { question, context }: Asking): boolean {
  const isAsked = objectiveOf(task).labels === 'answers';
  if (isAsked || (question === undefined && context === undefined)) return isAsked;
  throw new ThawError('ModelInvalid', `--question: found a model of ${task}; expected one of questionAnswering`);
}

/** The name of stdin as a file, where nobody types there. */
function stdinOf({ stdin }: World, { noun }: Modality): string {
  if (!stdin.isTTY) return fromStdin;
  throw new ThawError('SourceNotFound', `found no file; expected a ${noun}, a folder of them, or one on stdin`);
}

/** Writes stdin to a file, because samples are read from files. */
async function stdinAsFile({ stdin }: World, folder: string): Promise<NamedFile> {
  const file = path.join(folder, 'stdin');
  await writeFile(file, await buffer(stdin));
  return { name: fromStdin, file };
}

interface Work extends AskedModel {
  readonly result: Result;
  readonly options: PredictOptions;
  /** Writes the file of `--csv`. */
  readonly writeCsv: ((answers: readonly NamedAnswer[]) => Promise<void>) | undefined;
}

async function predictAll(world: World, work: Work): Promise<void> {
  const { inference, result, samples, options, refuse, writeCsv } = work;
  const progress = progressLine(world.stderr, systemClock);
  const { answers: rule } = objectiveOf(result.task);
  const regions = await foundRegions(result, options, world.cwd);
  const predicted: FilePrediction[] = [];
  const answered: NamedAnswer[] = [];
  const tell = (done: number, total: number): void => progress.show('predicted', done, total);
  const cut: CutSample[] = [];
  const videos: AnsweredVideo[] = [];
  for await (const found of answerSamples(samples, { result, inference, regions }, tell)) {
    const { name } = found.sample;
    if (found.answer === null) {
      progress.clear();
      refuse(name, found.reason);
      continue;
    }
    const { fields, ...people } = found.answer;
    const { moments } = people;
    const video = moments && { name, file: found.sample.file, moments };
    if (video) videos.push(video);
    if (found.cut) cut.push({ name, ...found.cut });
    if (found.seen) await regions?.write(found.sample, found.outputs, found.seen);
    if (writeCsv) answered.push({ name, text: await listedText(found.sample), fields, video });
    if (options.json) writeText(world.stdout, `${JSON.stringify({ file: name, ...fields })}\n`);
    else predicted.push({ name, ...people });
  }
  progress.clear();
  writeText(world.stderr, cutWords(cut));
  if (options.draw !== undefined && videos.length > 0) {
    const page = await writeMoments(path.resolve(world.cwd, options.draw), videos, result);
    writeText(world.stderr, `the moments are in ${plainText(shownPath(world, page))}\n`);
  }
  if (writeCsv) {
    await writeCsv(answered);
    writeText(world.stderr, `${plural(answered.length, 'answer')} in ${plainText(options.csv ?? '')}\n`);
    return;
  }
  if (predicted.length === 0) return;
  const lines = answerLines(predicted, takesColour(world.stdout));
  if (lines) return writeLines(world.stdout, lines);
  writeText(world.stdout, predictionTable(predicted, { ...rule, top: options.top, columns: columnsOf(world.stdout) }));
  if (['boxes', 'points', 'outlines'].includes(objectiveOf(result.task).labels))
    writeText(world.stderr, lessSureHint(predicted, options.score));
}

interface CutSample extends CutText {
  readonly name: string;
}

/** A sentence for texts that are longer than the network sees; empty where there are none. */
function cutWords([first, ...others]: readonly CutSample[]): string {
  if (!first) return '';
  const { name, tokens, read } = first;
  const more =
    others.length > 0 ? `; so ${others.length === 1 ? 'is' : 'are'} ${plural(others.length, 'more text')}` : '';
  return `${plainText(name)} has ${tokens} tokens, more than the model sees: the first ${read} were read${more}\n`;
}

/** A text that stood in a list; undefined for a sample that is a file of its own. */
async function listedText({ file, piece }: AskedSample): Promise<string | undefined> {
  return piece && readText(await readSampleFile({ file, ...piece, content: undefined }));
}

/** Width of the table. A pipe or a file gets every name whole. */
function columnsOf({ isTTY, columns = defaultColumns }: World['stdout']): number {
  return isTTY ? columns : Number.POSITIVE_INFINITY;
}

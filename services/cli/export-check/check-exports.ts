// Verifies the exports of a text generation model: runs held-out prompts in each export's runtime and compares the
// output with Thaw's. The runtimes run one after another and before Thaw's engine, so that only one model is loaded at
// a time.

import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { answerEnds, type TextSettings } from '@thaw/common/modalities/texts/text-settings.ts';
import { textPlaces } from '@thaw/common/model/text-places.ts';
import type { Difference, ExportCheck } from '@thaw/common/results/export-check.ts';
import type { Format } from '@thaw/common/results/formats.ts';
import {
  type HeldOutQuestion,
  storedQuestionsSchema,
  storedQuestionsVersion,
} from '@thaw/common/results/held-out-questions.ts';
import { readGraph } from '@thaw/common/results/read-graph.ts';
import { readVersionedFile } from '@thaw/common/results/read-json-file.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import type { Likeliest } from '@thaw/trainer/generation/likeliest-tokens.ts';
import { withInference } from '@thaw/trainer/inference/inference-process.ts';
import { chosenEngine, type EngineChoice } from '../inference/engine-choice.ts';
import { openResult, type Result } from '../inference/open-result.ts';
import { engineParts, needParts } from '../processes/needed-parts.ts';
import { watchSignals } from '../processes/signals.ts';
import type { World } from '../world.ts';
import { compareAnswer, compareQuestion, type Reading } from './compare-answers.ts';
import type { Asking, ExportProgram, ProgramAnswer } from './export-program.ts';
import { exportPrograms } from './programs.ts';

/** Maximum number of generated tokens to compare, and number of top tokens compared at each position. */
const [answerTokensMax, listed] = [32, 8];
/** Number of prompts in the automatic check after an export. */
export const questionsAfterWriting = 5;

export interface CheckOptions {
  /** Formats to check, if they were exported. Defaults to all. */
  readonly formats?: readonly Format[] | undefined;
  /** Maximum number of prompts. */
  readonly questions: number;
  readonly engine?: EngineChoice;
  /** Called with a description of the next step. */
  readonly tell: (what: string) => void;
}

/** Returns the runtimes for the exports in the output folder `out` (an absolute path). */
export function programsOf(out: string, formats?: readonly Format[]): ExportProgram[] {
  const files = resultFiles(out);
  if (!existsSync(files.questions)) return [];
  return exportPrograms.filter((one) => (formats?.includes(one.format) ?? true) && one.files(files).every(existsSync));
}

/** Returns one check for each export. Throws as openResult() does; Cancelled after Ctrl-C. */
export async function checkExports(world: World, out: string, options: CheckOptions): Promise<ExportCheck[]> {
  const programs = programsOf(out, options.formats);
  if (programs.length === 0) return [];
  const files = resultFiles(out);
  const format = { schema: storedQuestionsSchema, version: storedQuestionsVersion };
  const questions = (await readVersionedFile(files.questions, format)).questions.slice(0, options.questions);
  // llama.cpp reserves the last position of the context.
  const most = textPlaces(await readGraph(files.graph)) - 1;
  const places = Math.min(most, Math.max(...questions.map(({ tokens }) => tokens.length)) + answerTokensMax);
  const asked = questions.map(({ turns, text }) => ({ asked: turns ?? text, tokensMax: answerTokensMax }));
  const stopping = watchSignals(world.env);
  const ending = new AbortController();
  void stopping.requested.then((name) => ending.abort(new ThawError('Cancelled', `${name} stopped the check`)));
  const { signal } = ending;
  try {
    const said: Said[] = [];
    for (const program of programs) {
      options.tell(`checking ${program.format} in ${program.name}`);
      said.push(await ask(program, { files, questions: asked, places, listed, env: world.env, signal }));
    }
    if (said.every((one) => 'outcome' in one)) return said;
    options.tell("comparing the outputs with Thaw's");
    return await compareAll(world, await openResult(out, world), { said, questions, signal, engine: options.engine });
  } catch (thrown) {
    signal.throwIfAborted();
    throw thrown;
  } finally {
    stopping.release();
  }
}

type Answered = Pick<ExportCheck, 'format' | 'program'> & { readonly answers: readonly ProgramAnswer[] };
type Said = Answered | ExportCheck;

async function ask(program: ExportProgram, asking: Omit<Asking, 'folder'>): Promise<Said> {
  const about = { format: program.format, program: program.name };
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-check-'));
  try {
    const answers = await program.ask({ ...asking, folder });
    return answers ? { ...about, answers } : { ...about, outcome: 'unchecked', reason: `found no ${program.needs}` };
  } catch (thrown) {
    const { code, message: reason } = toThawError(thrown);
    if (code !== 'ExportDiffers' && code !== 'OutOfMemory') throw thrown;
    return { ...about, outcome: code === 'OutOfMemory' ? 'unchecked' : 'failed', reason };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

interface Comparing {
  readonly said: readonly Said[];
  readonly questions: readonly HeldOutQuestion[];
  readonly engine: EngineChoice | undefined;
  readonly signal: AbortSignal;
}

async function compareAll(world: World, result: Result, comparing: Comparing): Promise<ExportCheck[]> {
  const { said, questions, signal } = comparing;
  const engine = chosenEngine(comparing.engine ?? 'auto', world);
  await needParts(engineParts(engine), world.env);
  const reading = await readingOf(result.preprocessing as Required<TextSettings>);
  signal.throwIfAborted();
  const work: Parameters<typeof withInference<ExportCheck[]>>[2] = async ({ likeliest }) => {
    // Runtimes that match Thaw generate the same tokens, so Thaw scores each sequence only once.
    const known = new Map<string, readonly Likeliest[]>();
    const own: Own = async ({ question, answer }) => {
      const key = `${question} ${answer}`;
      known.set(key, known.get(key) ?? (await likeliest({ question, answer, listed })));
      return known.get(key) ?? [];
    };
    const checks: ExportCheck[] = [];
    for (const one of said) checks.push('outcome' in one ? one : await compare(one, questions, own, reading));
    return checks;
  };
  return withInference({ ...result, engine }, world.env, work, signal);
}

async function readingOf({ tokenizer, chat }: Required<TextSettings>): Promise<Reading> {
  const { openTokenizer } = await import('@thaw/common/modalities/texts/tokenize.ts');
  const { decode, end } = await openTokenizer(tokenizer);
  return { decode, ends: [end, ...(chat ? answerEnds(chat) : [])].filter((token) => token !== undefined) };
}

type Own = (answer: ProgramAnswer) => Promise<readonly Likeliest[]>;

async function compare(
  { answers, ...about }: Answered,
  questions: readonly HeldOutQuestion[],
  own: Own,
  reading: Reading,
): Promise<ExportCheck> {
  const differences: Difference[] = [];
  const counted = { questions: questions.length, tokens: 0, ties: 0, largestDifference: 0 };
  for (const [index, question] of questions.entries()) {
    const answer = answers[index] as ProgramAnswer;
    let difference = compareQuestion(question, answer, reading);
    if (!difference) {
      const compared = compareAnswer(await own(answer), answer, reading);
      counted.tokens += answer.answer.length;
      counted.ties += compared.ties;
      counted.largestDifference = Math.max(counted.largestDifference, compared.largestDifference);
      difference = compared.difference;
    }
    if (difference) differences.push({ question: index + 1, ...difference });
  }
  return { ...about, outcome: differences.length > 0 ? 'differs' : 'same', ...counted, differences };
}

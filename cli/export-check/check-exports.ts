// Verifies the exports of a text generation model: runs held-out prompts in each export's runtime and compares the
// output with Thaw's. The runtimes run one after another and before Thaw's engine, so that only one model is loaded at
// a time.

import { existsSync } from 'node:fs';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { withTemporaryFolder } from '@thaw/common/system/write-file.ts';
import type { TopLogprobs } from '@thaw/engine/text-generation/top-logprobs.ts';
import type { Format } from '@thaw/graph/export-formats.ts';
import { contextLengthOf } from '@thaw/graph/sequence-length.ts';
import { chosenEngine, type EngineChoice } from '@thaw/inference/model/engine-choice.ts';
import { openTrainedModel, type TrainedModel } from '@thaw/inference/model/open-trained-model.ts';
import { withInference } from '@thaw/inference/process/inference-process.ts';
import type { Difference, ExportCheck } from '@thaw/results/export-check.ts';
import { readGraph } from '@thaw/results/read-graph.ts';
import { readVersionedFile } from '@thaw/results/read-json-file.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import {
  type HeldOutQuestion,
  storedQuestionsSchema,
  storedQuestionsVersion,
} from '@thaw/tasks/modalities/texts/held-out-questions.ts';
import { stopTokensOf, type TextSettings } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { engineComponents, ensureComponents } from '@thaw/terminal/command/ensure-components.ts';
import { watchSignals } from '@thaw/terminal/command/signals.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { compareOutput, comparePrompt, type TokenDecoder } from './compare-outputs.ts';
import type { ExportRuntime, RuntimeOutput, RuntimeRequest } from './export-runtime.ts';
import { exportRuntimes } from './runtimes.ts';

/** Maximum number of generated tokens to compare, and number of top tokens compared at each position. */
const [answerTokensMax, listed] = [32, 8];
/** Number of prompts in the automatic check after an export. */
export const promptsAfterExport = 5;

export interface CheckOptions {
  /** Formats to check, if they were exported. Defaults to all. */
  readonly formats?: readonly Format[] | undefined;
  /** Maximum number of prompts. */
  readonly questions: number;
  readonly engine?: EngineChoice;
  /** Called with a description of the next step. */
  readonly report: (what: string) => void;
}

/** Returns the runtimes for the exports in the output folder `out` (an absolute path). */
export function programsOf(out: string, formats?: readonly Format[]): ExportRuntime[] {
  const files = resultFiles(out);
  if (!existsSync(files.questions)) return [];
  return exportRuntimes.filter((one) => (formats?.includes(one.format) ?? true) && one.files(files).every(existsSync));
}

/** Returns one check for each export. Throws as openTrainedModel() does; Cancelled after Ctrl-C. */
export async function checkExports(world: World, out: string, options: CheckOptions): Promise<ExportCheck[]> {
  const programs = programsOf(out, options.formats);
  if (programs.length === 0) return [];
  const files = resultFiles(out);
  const format = { schema: storedQuestionsSchema, version: storedQuestionsVersion };
  const questions = (await readVersionedFile(files.questions, format)).questions.slice(0, options.questions);
  // llama.cpp reserves the last position of the context.
  const usableContext = contextLengthOf(await readGraph(files.graph)) - 1;
  const contextLength = Math.min(
    usableContext,
    Math.max(...questions.map(({ tokens }) => tokens.length)) + answerTokensMax,
  );
  const prompts = questions.map(({ turns, text }) => ({ prompt: turns ?? text, tokensMax: answerTokensMax }));
  const stopping = watchSignals(world.env);
  const ending = new AbortController();
  void stopping.requested.then((name) => ending.abort(new ThawError('Cancelled', `${name} stopped the check`)));
  const { signal } = ending;
  try {
    const outcomes: RuntimeOutcome[] = [];
    for (const program of programs) {
      options.report(`checking ${program.format} in ${program.name}`);
      outcomes.push(
        await runPrompts(program, { files, questions: prompts, contextLength, listed, env: world.env, signal }),
      );
    }
    if (outcomes.every((one) => 'outcome' in one)) return outcomes;
    options.report("comparing the outputs with Thaw's");
    return await compareAll(world, await openTrainedModel(out, world), {
      outcomes,
      questions,
      signal,
      engine: options.engine,
    });
  } catch (thrown) {
    signal.throwIfAborted();
    throw thrown;
  } finally {
    stopping.release();
  }
}

type RuntimeOutputs = Pick<ExportCheck, 'format' | 'program'> & { readonly outputs: readonly RuntimeOutput[] };
type RuntimeOutcome = RuntimeOutputs | ExportCheck;

async function runPrompts(program: ExportRuntime, request: Omit<RuntimeRequest, 'folder'>): Promise<RuntimeOutcome> {
  const about = { format: program.format, program: program.name };
  try {
    const outputs = await withTemporaryFolder('check', (folder) => program.generate({ ...request, folder }));
    return outputs ? { ...about, outputs } : { ...about, outcome: 'unchecked', reason: `found no ${program.needs}` };
  } catch (thrown) {
    const { code, message: reason } = toThawError(thrown);
    if (code !== 'ExportDiffers' && code !== 'OutOfMemory') throw thrown;
    return { ...about, outcome: code === 'OutOfMemory' ? 'unchecked' : 'failed', reason };
  }
}

interface ComparisonContext {
  readonly outcomes: readonly RuntimeOutcome[];
  readonly questions: readonly HeldOutQuestion[];
  readonly engine: EngineChoice | undefined;
  readonly signal: AbortSignal;
}

async function compareAll(world: World, result: TrainedModel, comparing: ComparisonContext): Promise<ExportCheck[]> {
  const { outcomes, questions, signal } = comparing;
  const engine = chosenEngine(comparing.engine ?? 'auto', world);
  await ensureComponents(engineComponents(engine), world.env);
  const decoder = await tokenDecoderOf(result.preprocessing as Required<TextSettings>);
  signal.throwIfAborted();
  const work: Parameters<typeof withInference<ExportCheck[]>>[2] = async ({ likeliest }) => {
    // Runtimes that match Thaw generate the same tokens, so Thaw scores each sequence only once.
    const scoreCache = new Map<string, readonly TopLogprobs[]>();
    const scoreWithThaw: ReferenceScorer = async ({ question, answer }) => {
      const key = `${question} ${answer}`;
      scoreCache.set(key, scoreCache.get(key) ?? (await likeliest({ question, answer, listed })));
      return scoreCache.get(key) ?? [];
    };
    const checks: ExportCheck[] = [];
    for (const one of outcomes)
      checks.push('outcome' in one ? one : await compare(one, questions, scoreWithThaw, decoder));
    return checks;
  };
  return withInference({ ...result, engine }, world.env, work, signal);
}

async function tokenDecoderOf({ tokenizer, chat }: Required<TextSettings>): Promise<TokenDecoder> {
  const { openTokenizer } = await import('@thaw/tasks/modalities/texts/tokenize.ts');
  const { decode, end } = await openTokenizer(tokenizer);
  return { decode, ends: [end, ...(chat ? stopTokensOf(chat) : [])].filter((token) => token !== undefined) };
}

type ReferenceScorer = (output: RuntimeOutput) => Promise<readonly TopLogprobs[]>;

async function compare(
  { outputs, ...about }: RuntimeOutputs,
  questions: readonly HeldOutQuestion[],
  scoreWithThaw: ReferenceScorer,
  decoder: TokenDecoder,
): Promise<ExportCheck> {
  const differences: Difference[] = [];
  const counted = { questions: questions.length, tokens: 0, ties: 0, largestDifference: 0 };
  for (const [index, question] of questions.entries()) {
    const output = outputs[index] as RuntimeOutput;
    let difference = comparePrompt(question, output, decoder);
    if (!difference) {
      const compared = compareOutput(await scoreWithThaw(output), output, decoder);
      counted.tokens += output.answer.length;
      counted.ties += compared.ties;
      counted.largestDifference = Math.max(counted.largestDifference, compared.largestDifference);
      difference = compared.difference;
    }
    if (difference) differences.push({ question: index + 1, ...difference });
  }
  return { ...about, outcome: differences.length > 0 ? 'differs' : 'same', ...counted, differences };
}

// The command `thaw generate OUT [TEXT]`, which streams text from a trained model. A language model continues the
// prompt. A chat model answers one question or, in a terminal, holds an interactive conversation.

import path from 'node:path';
import { text as readAll } from 'node:stream/consumers';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { defaultSampling } from '@thaw/engine/text-generation/sample-token.ts';
import { type DeviceChoice, inferenceGpusOption, prepareDevice } from '@thaw/inference/model/device-choice.ts';
import { engineOption } from '@thaw/inference/model/engine-choice.ts';
import { openTrainedModel } from '@thaw/inference/model/open-trained-model.ts';
import { type Inference, withInference } from '@thaw/inference/process/inference-process.ts';
import type { Notice } from '@thaw/inference/process/messages.ts';
import { promptTurns } from '@thaw/tasks/modalities/texts/conversation.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { positiveInteger } from '@thaw/terminal/command/options.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command, InvalidArgumentError } from 'commander';
import { runChat } from '../chat/run-chat.ts';

interface GenerateOptions extends DeviceChoice {
  readonly tokens?: number;
  readonly system?: string;
  readonly temperature: number;
  readonly topP: number;
  readonly seed: number;
  readonly json: boolean;
}

/** Default token limits. A chat reply ends by itself, whereas a text continuation rarely does. */
const defaultTokenLimits = { text: 100, answer: 1000 };

export function generateCommand(world: World): Command {
  return new Command('generate')
    .description('generate text or chat with a trained model')
    .argument('<out>', 'output folder of a finished run')
    .argument('[text]', 'prompt or question (default: read stdin, or start an interactive chat)')
    .option(
      '--tokens <count>',
      `maximum number of new tokens (default: ${defaultTokenLimits.text}, or ${defaultTokenLimits.answer} for chat)`,
      positiveInteger,
    )
    .option('--system <text>', 'system prompt of a chat model (default: as in training)')
    .option(
      '--temperature <t>',
      'sampling temperature; higher is more random, 0 is greedy decoding',
      temperature,
      defaultSampling.temperature,
    )
    .option(
      '--top-p <p>',
      'nucleus sampling: sample from the most likely tokens up to this cumulative probability',
      probability,
      defaultSampling.topP,
    )
    .option('--seed <n>', 'random seed; the same seed generates the same text', seed, 1)
    .option(
      '--json',
      'print one JSON object: prompt, text, tokens, seconds and ended (the finish reason: true at an end token, false at the length limit)',
      false,
    )
    .addOption(engineOption())
    .addOption(inferenceGpusOption())
    .action((out: string, text: string | undefined, options: GenerateOptions) =>
      generate(world, { out, text, options }),
    );
}

interface Request {
  readonly out: string;
  readonly text: string | undefined;
  readonly options: GenerateOptions;
}

async function generate(world: World, { out, text: given, options }: Request): Promise<void> {
  const result = await openTrainedModel(path.resolve(world.cwd, out), world);
  const { predictions, labels } = objectiveOf(result.task);
  const isChat = labelRules(labels).textLayout === 'conversation';
  if (!predictions.isGenerative) {
    const found = `${out}: found a model trained for ${result.task}, which cannot generate text`;
    throw new ThawError('ModelInvalid', `${found}; expected languageModeling or chat. Use \`thaw predict\` instead`);
  }
  const { json, system, tokens = defaultTokenLimits[isChat ? 'answer' : 'text'], temperature, topP, seed } = options;
  if (system !== undefined && !isChat) {
    const found = `${out}: found a model trained for ${result.task}, which takes no system prompt`;
    throw new ThawError('ModelInvalid', `${found}; use a chat model, or omit --system`);
  }
  const sampling = { tokens, temperature, topP, seed };
  const withModel = async (work: (inference: Inference) => Promise<void>): Promise<void> => {
    const { env, ...device } = await prepareDevice(options, world);
    await withInference({ ...result, ...device }, env, work);
  };
  if (isChat && given === undefined && world.stdin.isTTY && !json)
    return withModel((model) => runChat(world, model, { ...sampling, name: result.name, system }));
  const prompt = given ?? (await textOfStdin(world, isChat ? 'question' : 'prompt'));
  const input = isChat ? promptTurns(prompt, { system }) : prompt;
  const onNotice = (notice: Notice): void => {
    if (notice.kind === 'written' && !json) writeText(world.stdout, notice.text);
    if (notice.kind === 'textCut') {
      const { tokens, kept } = notice;
      writeText(
        world.stderr,
        `the text has ${tokens} tokens, more than the model's context length: using the last ${kept}\n`,
      );
    }
  };
  await withModel(async ({ generate }) => {
    // A continuation is printed after its prompt. A chat reply is printed alone.
    if (!json && !isChat) writeText(world.stdout, prompt);
    const generated = await generate({ ...sampling, text: input }, onNotice);
    if (!json) return writeText(world.stdout, '\n');
    const { text, tokens: count, isEnded, seconds } = generated;
    writeText(world.stdout, `${JSON.stringify({ prompt, text, tokens: count, ended: isEnded, seconds })}\n`);
  });
}

/** Reads stdin and removes the trailing newline that programs such as echo add. */
async function textOfStdin({ stdin, stderr }: World, hint: string): Promise<string> {
  if (stdin.isTTY) writeText(stderr, `type the ${hint}, then press Ctrl+D\n`);
  return (await readAll(stdin)).replace(/\r?\n$/, '');
}

function temperature(text: string): number {
  const value = Number(text);
  if (text.trim() !== '' && value >= 0 && value <= 100) return value;
  throw new InvalidArgumentError(`found "${text}"; expected a number from 0 to 100`);
}

function probability(text: string): number {
  const value = Number(text);
  if (value > 0 && value <= 1) return value;
  throw new InvalidArgumentError(`found "${text}"; expected a number above 0, at most 1`);
}

function seed(text: string): number {
  if (/^\d{1,9}$/.test(text)) return Number(text);
  throw new InvalidArgumentError(`found "${text}"; expected a non-negative integer`);
}

// Runs an interactive chat in the terminal. Ctrl-C stops a reply, and Ctrl-D ends the chat.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { Inference } from '@thaw/inference/process/inference-process.ts';
import type { Notice, TextRequest } from '@thaw/inference/process/messages.ts';
import { assistantRole, type Turn, withSystemPrompt } from '@thaw/tasks/modalities/texts/conversation.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { wrapText } from '@thaw/terminal/display-width.ts';
import { line } from '@thaw/terminal/styled-line.ts';
import { writeLines, writeText } from '@thaw/terminal/write-text.ts';
import { questionReader } from './read-question.ts';
import { streamingWrapper } from './streaming-wrapper.ts';

export interface ChatOptions extends Pick<TextRequest, 'tokens' | 'temperature' | 'topP' | 'seed'> {
  /** The model's name. */
  readonly name: string;
  /** System prompt. Defaults to the one used in training. */
  readonly system?: string | undefined;
}

type Model = Pick<Inference, 'generate'>;

/** Resolves when the user ends the chat. Rethrows fatal errors of the inference process. */
export async function runChat(world: World, model: Model, { name, system, ...choice }: ChatOptions): Promise<void> {
  remark(world, `Chat with ${name}. Ctrl-C stops a reply, Ctrl-D exits; a trailing \\ continues the line.`);
  const nextQuestion = questionReader(world);
  let turns: readonly Turn[] = [];
  for (let { seed } = choice; ; seed++) {
    const question = await nextQuestion();
    if (question === null) return;
    const conversation = [...turns, { role: 'user', content: question }];
    try {
      const request = { ...choice, seed, text: withSystemPrompt(conversation, { system }), mayForget: true };
      const { text, forgotten } = await showAnswer(world, model, request);
      if (text.trim() !== '') turns = [...conversation.slice(forgotten), { role: assistantRole, content: text }];
    } catch (thrown) {
      // A rejected message does not end the chat.
      if (!(thrown instanceof ThawError) || thrown.code !== 'DataInvalid') throw thrown;
      remark(world, thrown.message);
    }
    writeText(world.stderr, '\n');
  }
}

/** Streams a reply. `forgotten` is the number of oldest turns dropped to fit the context length. */
async function showAnswer(world: World, model: Model, request: TextRequest) {
  const { stdout } = world;
  const wrapper = streamingWrapper((stdout.isTTY && stdout.columns) || Number.POSITIVE_INFINITY);
  const stopping = new AbortController();
  let forgotten = 0;
  const onNotice = (notice: Notice): void => {
    if (notice.kind === 'written' && !stopping.signal.aborted) writeText(stdout, wrapper.add(notice.text));
    if (notice.kind !== 'turnsForgotten') return;
    forgotten = notice.turns;
    remark(
      world,
      `the context length is ${notice.contextLength} tokens; dropped the first ${plural(forgotten, 'turn')}`,
    );
  };
  // The first Ctrl-C cannot interrupt prefill, so a second one exits the program.
  const stop = (): void => (stopping.signal.aborted ? process.exit(130) : stopping.abort());
  process.on('SIGINT', stop);
  try {
    const { text, tokens, isEnded } = await model.generate(request, onNotice, stopping.signal);
    const isStopped = stopping.signal.aborted;
    writeText(stdout, isStopped ? '\n' : wrapper.end());
    const why = tokens === request.tokens ? 'increase --tokens for more' : 'reached the context length';
    if (!isEnded && !isStopped) remark(world, `cut off after ${plural(tokens, 'token')}: ${why}`);
    return { text, forgotten };
  } finally {
    process.off('SIGINT', stop);
  }
}

function remark({ stderr }: World, text: string): void {
  writeLines(
    stderr,
    wrapText(text, stderr.columns || 80).map((part) => line(part, 'dim')),
  );
}

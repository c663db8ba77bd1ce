// Holds a conversation with a chat model in the terminal. Ctrl-C ends an answer, and Ctrl-D the conversation.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { answering, type Turn, withSystem } from '@thaw/common/modalities/texts/conversation.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { Inference } from '@thaw/trainer/inference/inference-process.ts';
import type { Notice, TextRequest } from '@thaw/trainer/inference/messages.ts';
import { wrapText } from '../view/display-width.ts';
import { line } from '../view/styled-line.ts';
import { writeLines, writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';
import { flowingText } from './flowing-text.ts';
import { questionReader } from './read-question.ts';

export interface TalkOptions extends Pick<TextRequest, 'tokens' | 'temperature' | 'topP' | 'seed'> {
  /** The model's name. */
  readonly name: string;
  /** What the system says; absent for what it said in training. */
  readonly system?: string | undefined;
}

type Model = Pick<Inference, 'generate'>;

/** Resolves when the user has ended the conversation. Throws what ends the model's process. */
export async function talk(world: World, model: Model, { name, system, ...choice }: TalkOptions): Promise<void> {
  remark(world, `${name} listens. Ctrl-C stops an answer, Ctrl-D ends; a line that ends in \\ goes on.`);
  const nextQuestion = questionReader(world);
  let turns: readonly Turn[] = [];
  for (let { seed } = choice; ; seed++) {
    const question = await nextQuestion();
    if (question === null) return;
    const asked = [...turns, { role: 'user', content: question }];
    try {
      const request = { ...choice, seed, text: withSystem(asked, { system }), mayForget: true };
      const { text, forgotten } = await showAnswer(world, model, request);
      if (text.trim() !== '') turns = [...asked.slice(forgotten), { role: answering, content: text }];
    } catch (thrown) {
      // A question that the model cannot take does not cost the conversation.
      if (!(thrown instanceof ThawError) || thrown.code !== 'DataInvalid') throw thrown;
      remark(world, thrown.message);
    }
    writeText(world.stderr, '\n');
  }
}

/** Shows an answer as it comes. `forgotten`: how many of the earliest turns the model had no room for. */
async function showAnswer(world: World, model: Model, request: TextRequest) {
  const { stdout } = world;
  const flow = flowingText((stdout.isTTY && stdout.columns) || Number.POSITIVE_INFINITY);
  const stopping = new AbortController();
  let forgotten = 0;
  const tell = (notice: Notice): void => {
    if (notice.kind === 'written' && !stopping.signal.aborted) writeText(stdout, flow.add(notice.text));
    if (notice.kind !== 'turnsForgotten') return;
    forgotten = notice.turns;
    remark(world, `the model sees ${notice.places} tokens, and forgets the first ${plural(forgotten, 'turn')}`);
  };
  // A model that still reads does not hear the first Ctrl-C, so the second one ends the program.
  const stop = (): void => (stopping.signal.aborted ? process.exit(130) : stopping.abort());
  process.on('SIGINT', stop);
  try {
    const { text, tokens, isEnded } = await model.generate(request, tell, stopping.signal);
    const isStopped = stopping.signal.aborted;
    writeText(stdout, isStopped ? '\n' : flow.end());
    const why = tokens === request.tokens ? '--tokens allows more' : 'the model sees no more';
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

// Runs an interactive chat in the terminal. Ctrl-C stops a reply, and Ctrl-D ends the chat.

import { createInterface } from 'node:readline';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { Inference } from '@thaw/inference/process/inference-process.ts';
import type { Notice, TextRequest } from '@thaw/inference/process/messages.ts';
import { assistantRole, type Turn, withSystemPrompt } from '@thaw/tasks/modalities/texts/conversation.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { wrapText } from '@thaw/terminal/display-width.ts';
import { line } from '@thaw/terminal/styled-line.ts';
import { setBracketedPaste, writeLines, writeText } from '@thaw/terminal/write-text.ts';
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

/**
 * Returns a function that prompts for the next message. It resolves to null when the user ends the chat. Between
 * messages the terminal leaves raw mode, so that Ctrl-C sends a signal and type-ahead is buffered.
 */
export function questionReader({ stdin, stderr }: Pick<World, 'stdin' | 'stderr'>): () => Promise<string | null> {
  const history: string[] = [];
  let typedAhead = '';
  return () =>
    new Promise((resolve) => {
      const terminal = stderr.isTTY === true;
      const readline = createInterface({ input: stdin, output: stderr, terminal, history, prompt: '> ' });
      const lines: string[] = [];
      let question: string | null = null;
      let isPasting = false;
      const prompt = (): void => {
        readline.setPrompt(lines.length === 0 ? '> ' : '. ');
        readline.prompt(true);
      };
      const onKey = (_text: unknown, key?: { readonly name?: string }): void => {
        if (key?.name?.startsWith('paste-')) isPasting = key.name === 'paste-start';
      };
      stdin.on('keypress', onKey);
      readline.on('line', (line) => {
        const isContinued = !isPasting && line.endsWith('\\');
        lines.push(isContinued ? line.slice(0, -1) : line);
        if (isPasting || isContinued) return prompt();
        if (lines.join('').trim() === '') {
          lines.length = 0;
          return prompt();
        }
        // Lines that arrive together form one message: they were typed ahead, or pasted without bracketed paste.
        question = lines.join('\n').trim();
        setImmediate(() => readline.close());
      });
      readline.on('SIGINT', () => {
        if (readline.line === '' && lines.length === 0) return readline.close();
        lines.length = 0;
        readline.write(null, { ctrl: true, name: 'e' });
        readline.write(null, { ctrl: true, name: 'u' });
        prompt();
      });
      readline.once('close', () => {
        stdin.off('keypress', onKey);
        typedAhead = readline.line;
        setBracketedPaste(stderr, false);
        if (question === null) writeText(stderr, '\n');
        resolve(question);
      });
      // Enable bracketed paste, so that newlines in pasted text do not submit the message.
      setBracketedPaste(stderr, true);
      prompt();
      if (typedAhead) readline.write(typedAhead);
    });
}

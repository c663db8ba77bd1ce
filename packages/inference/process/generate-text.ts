// Generates a completion or a chat reply, and streams each piece of text as soon as it is final.

import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import type { EngineModel } from '@thaw/engine/engine.ts';
import { generateTokens } from '@thaw/engine/text-generation/generate-tokens.ts';
import { withKvCache } from '@thaw/engine/text-generation/kv-cache.ts';
import { contextLengthOf } from '@thaw/graph/sequence-length.ts';
import { chatPromptTokens } from '@thaw/tasks/modalities/texts/chat-prompt.ts';
import { promptTurns, withSystemPrompt } from '@thaw/tasks/modalities/texts/conversation.ts';
import { mayBeEmptyReasoning, withoutEmptyReasoning } from '@thaw/tasks/modalities/texts/empty-reasoning.ts';
import { stopTokensOf, type TextSettings } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { openChatTokenizer, openTokenizer } from '@thaw/tasks/modalities/texts/tokenize.ts';
import type { GeneratedText, Notice, TextRequest } from './messages.ts';

type Notify = (notice: Notice) => void;

/**
 * Generates one text at a time. `isStopped` is checked after each token. Throws DataInvalid, or ModelInvalid if the
 * model is not a language model.
 */
export type GenerateText = (request: TextRequest, notify: Notify, isStopped: () => boolean) => Promise<GeneratedText>;

/** `settings` are the trained model's text settings. The tokenizer is loaded on first use. */
export function textGenerator(loaded: EngineModel, settings: Partial<TextSettings>): GenerateText {
  const model = withKvCache(loaded, { isChat: settings.chat !== undefined });
  let codec: TextCodec | undefined;
  return async (request, notify, isStopped) => {
    codec ??= await openCodec(settings, contextLengthOf(model.graph));
    const { decode, ends } = codec;
    const { given, tokens } = codec.begin(request, notify);
    const stream = keyedStream(request.seed, 'generate');
    const generated: number[] = [];
    let streamed = '';
    const show = (text: string): void => {
      if (text.length <= streamed.length) return;
      notify({ kind: 'written', text: text.slice(streamed.length) });
      streamed = text;
    };
    let [isEnded, isAtStop] = [false, false];
    const began = performance.now();
    for (const token of generateTokens(model, given, { ...request, tokens, stream })) {
      isEnded = ends.includes(token);
      if (isEnded) break;
      generated.push(token);
      const decoded = decode(generated);
      const isUndecided = settings.chat && mayBeEmptyReasoning(decoded);
      const streamable = streamableText(isUndecided ? '' : decoded, request.stops ?? []);
      show(streamable.text);
      isAtStop = streamable.isAtStop;
      await new Promise((resolve) => setImmediate(resolve)); // flush notices and receive a stop message
      if (isAtStop || isStopped()) break;
    }
    const text = isAtStop ? streamed : decode(generated);
    show(text);
    return {
      text,
      tokens: generated.length,
      givenTokens: given.length,
      sparedTokens: model.cachedTokens(),
      isEnded: isEnded || isAtStop,
      seconds: (performance.now() - began) / 1000,
    };
  };
}

/** Encodes requests as tokens and decodes generated tokens. */
interface TextCodec {
  /** Returns the prompt tokens and the maximum number of tokens to generate. */
  begin(request: TextRequest, notify: Notify): { readonly given: readonly number[]; readonly tokens: number };
  decode(tokens: readonly number[]): string;
  /** The end-of-sequence tokens. */
  readonly ends: readonly number[];
}

async function openCodec({ tokenizer: files, chat }: Partial<TextSettings>, contextLength: number): Promise<TextCodec> {
  invariant(files !== undefined, 'a text model has a tokenizer');
  if (chat) {
    const { template, encodePart, decode, end, otherEnds } = await openChatTokenizer(files);
    return {
      decode: (tokens) => withoutEmptyReasoning(decode(tokens)),
      ends: [...stopTokensOf(chat), ...stopTokensOf({ end: end ?? null, otherEnds })],
      begin({ text, tokens, mayForget }, notify) {
        const turns = withSystemPrompt(typeof text === 'string' ? promptTurns(text) : text, chat);
        const { ids, forgotten } = chatPromptTokens(turns, {
          template,
          encodePart,
          contextLength,
          tokens,
          mayForget,
        });
        if (forgotten > 0) notify({ kind: 'turnsForgotten', turns: forgotten, contextLength });
        // A reply stops at the context length, because dropping the start of the chat template would produce nonsense.
        return { given: ids, tokens: Math.min(tokens, contextLength - ids.length) };
      },
    };
  }
  const { encode, decode, end } = await openTokenizer(files);
  const ends = end === undefined ? [] : [end];
  return {
    decode,
    ends,
    begin({ text, tokens }, notify) {
      invariant(typeof text === 'string', 'only a chat model is given turns');
      // In training, an end token precedes each text, so it serves as the prompt for unconditional generation.
      const all = text === '' && end !== undefined ? ends : encode(text);
      if (all.length === 0) throw new ThawError('DataInvalid', 'the prompt is empty; expected some text to continue');
      const given = all.length >= contextLength ? all.slice(-Math.floor(contextLength / 2)) : all;
      if (given.length < all.length) notify({ kind: 'textCut', tokens: all.length, kept: given.length });
      return { given, tokens };
    },
  };
}

interface StreamableText {
  readonly text: string;
  /** Whether a stop sequence was found; `text` ends before it. */
  readonly isAtStop: boolean;
}

/**
 * Determines how much generated text is safe to stream. It holds back incomplete characters and any suffix that could
 * become a stop sequence. The stop sequences in `stops` must not be empty.
 */
export function streamableText(generated: string, stops: readonly string[]): StreamableText {
  // A character may span several tokens, and decodes as U+FFFD until its last token arrives.
  const whole = generated.replace(/\ufffd+$/, '');
  const found = stops.map((stop) => whole.indexOf(stop)).filter((offset) => offset >= 0);
  if (found.length > 0) return { text: whole.slice(0, Math.min(...found)), isAtStop: true };
  let end = Math.max(0, whole.length - Math.max(0, ...stops.map(({ length }) => length)));
  while (end < whole.length && !stops.some((stop) => stop.startsWith(whole.slice(end)))) end += 1;
  return { text: whole.slice(0, end), isAtStop: false };
}

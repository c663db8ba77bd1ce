// Tokenizes texts into fixed-length sequences. For language modeling, texts are concatenated and chunked. For token
// classification and question answering, a long text becomes several sequences. For other tasks, each text is one
// sequence, and truncated texts are counted.

import { digestOfJson } from '@thaw/common/data/digest.ts';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Annotations, packAnnotations, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { noAnswer } from '@thaw/common/labels/label.ts';
import { isSampleLevel, labelRules } from '@thaw/common/labels/label-kinds.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { contextLengthOf } from '@thaw/graph/sequence-length.ts';
import { tagsOf } from '../../objectives/token-classification/bio-tags.ts';
import type { Chunker, ChunkerOptions, ChunkSample } from '../modality.ts';
import { concatenatingChunker, documentEnds, promptOf } from './concatenate-texts.ts';
import { assistantRole, isLearned } from './conversation.ts';
import { conversationIssues } from './conversation-issues.ts';
import { encodeConversation } from './encode-conversation.ts';
import { hasEscapedSpecialTokens } from './escape-special-tokens.ts';
import { conversationPacker, packingWarnings, turnsOfSample } from './pack-conversations.ts';
import { questionChunker, questionWarnings } from './question-windows.ts';
import { readText } from './read-text.ts';
import { tagsOfSequence, wordSequences } from './tag-words.ts';
import { movesSystemPrompt, templateFitter } from './template-support.ts';
import { encodePair } from './text-pairs.ts';
import { type ChatSettings, defaultSequenceLength, sequenceLengthMax, type TextSettings } from './text-settings.ts';
import { trimmedToBucket } from './token-sequences.ts';
import { openChatTokenizer, openTokenizer, padOrTruncate } from './tokenize.ts';
import { unknownTokenWarnings } from './unknown-tokens.ts';

/** Upper bound on the default sequence length for question answering. Longer contexts are split into windows. */
const questionTokensMax = 384;
/** The default sequence length fits this fraction of the texts without truncation. */
const untruncatedFraction = 0.95;
/** The default sequence length is rounded up to a multiple of this: 197 positions are no faster than 208. */
const tokensStep = 16;

type Options = ChunkerOptions<TextSettings, { readonly tokens?: number | undefined }>;

export async function openTextChunker(requested: Options): Promise<Chunker<TextSettings>> {
  const { labels, areParts, arePairs, encoding } = requested;
  const { textLayout } = labelRules(labels);
  if (textLayout === 'conversation') return openConversationChunker(requested);
  const isConcatenated = textLayout === 'corpus';
  const [hasEntities, hasQuestions] = [textLayout === 'words', textLayout === 'question'];
  const tokenizer = await openTokenizer(requested.tokenizer);
  if (hasQuestions || arePairs) requirePairs(tokenizer);
  const encode = (bytes: Uint8Array): readonly number[] => tokenizer.encode(readText(bytes));
  // The separator tokens of a pair add to its length.
  const separatorTokens = hasQuestions || arePairs ? tokenizer.between : [];
  const tokens = await chooseSequenceLength(requested, (bytes) => encode(bytes).length + separatorTokens.length);
  const words = wordRules(requested);
  // The loss of question answering is a softmax over all positions, so it depends on the padding.
  const hasBuckets = (requested.mayBucket && !isConcatenated && !hasQuestions) || undefined;
  const counted = { texts: 0, cutOff: 0 };
  const encodeSingle = (text: string) => {
    const ids = tokenizer.encode(text);
    return { ids: padOrTruncate(ids, tokens), isCutOff: ids.length > tokens };
  };
  const whole: ChunkSample = (id, bytes, regions) => {
    const { ids, isCutOff } = arePairs ? encodePair(readText(bytes), tokens, tokenizer) : encodeSingle(readText(bytes));
    counted.texts += 1;
    if (isCutOff) counted.cutOff += 1;
    return [{ id, bytes: viewBytes(ids), ...(regions && { regions }) }];
  };
  const tagged: ChunkSample = (id, bytes, regions) => {
    const { boxes } = unpackAnnotations(regions as Uint8Array) as Extract<Annotations, { kind: 'boxes' }>;
    const rows = wordSequences(readText(bytes), tokens, { ...tokenizer, ...words });
    return rows.map((row, i) => {
      const mask = tagsOfSequence(row, boxes);
      const packedTags = packAnnotations({ kind: 'mask', width: tokens, height: 1, mask });
      return { id: rows.length === 1 ? id : `${id}#${i}`, bytes: viewBytes(row.ids), regions: packedTags };
    });
  };
  const joined = documentEnds(requested.omitsEos ? undefined : tokenizer.endToken);
  const mayLack = requested.settings.questions?.mayLack ?? requested.classes.includes(noAnswer);
  const questions = { all: 0, inWindows: 0, cutOff: 0 };
  // Token types change the model but not the sequences. They stay in the key, because the dataset's digest depends on it.
  const hasTypes = requested.graph.layers.some(({ kind }) => kind === 'TokenTypes') || undefined;
  const options = { ...tokenizer, ...words, tokens, mayLack, counted: questions };
  return {
    settings: {
      ...requested.settings,
      tokens,
      ...(hasEntities && { hasWords: true }),
      ...(arePairs && { hasPairs: true }),
      ...(hasQuestions && { questions: { mayLack } }),
      ...words,
      ...(hasBuckets && { hasBuckets }),
    },
    key: digestOfJson([
      ...[chunkingRules, tokenizer.digest],
      { tokens, areParts, encoding, labels, mayLack, ...words, hasTypes, arePairs, hasBuckets },
      ...(isConcatenated ? joined.key : []),
    ]),
    vocabularyWarnings: () => unknownTokenWarnings(requested.some, readText, tokenizer),
    ...(hasEntities && { classesOf: tagsOf }),
    ...(hasQuestions && { classesOf: () => [] }),
    begin(set) {
      if (hasQuestions) return questionChunker({ ...options, areJudged: set !== 'train' });
      if (isConcatenated) return concatenatingChunker({ ...tokenizer, ...joined, tokens, areParts, read: readText });
      const chunk = hasEntities ? tagged : whole;
      return hasBuckets ? inBuckets(chunk) : chunk;
    },
    warnings() {
      if (hasQuestions) return questionWarnings(questions, tokens);
      return isSampleLevel(labels)
        ? lengthWarnings({ ...counted, tokens, most: sequenceLengthLimit(requested.graph) })
        : [];
    },
    ...(isConcatenated &&
      continuationPrompts((bytes) => promptOf(readText(bytes), { ...tokenizer, ...joined, tokens }), tokenizer)),
  };
}

function inBuckets(chunk: ChunkSample): ChunkSample {
  return (...sample) => chunk(...sample).map((row) => ({ ...row, bytes: trimmedToBucket(row.bytes) }));
}

/** Builds prompts for a language model from the beginnings of texts. */
function continuationPrompts(
  promptOf: (bytes: Uint8Array) => readonly number[],
  { encode, decode }: Awaited<ReturnType<typeof openTokenizer>>,
): Pick<Chunker, 'promptOf' | 'questionOf'> {
  return {
    promptOf,
    questionOf(bytes) {
      const text = decode(promptOf(bytes));
      return text === '' ? null : { text, tokens: [...encode(text)] };
    },
  };
}

async function openConversationChunker(requested: Options): Promise<Chunker<TextSettings>> {
  const { template, ...tokenizer } = await openChatTokenizer(requested.tokenizer);
  const fit = templateFitter(template);
  // This is part of the digest, so it is set only for datasets whose sequences it changes.
  const movesSystem = (movesSystemPrompt(template) && (await hasSystemPrompt(requested))) || undefined;
  const chatTokenizer = { ...tokenizer, template, fit, movesSystem };
  const textOf = (bytes: Uint8Array): string =>
    turnsOfSample(bytes)
      .map(({ content }) => content)
      .join('\n');
  const lengthOf = (bytes: Uint8Array): number => {
    return Math.max(...encodeConversation(turnsOfSample(bytes), chatTokenizer).map(({ ids }) => ids.length));
  };
  const tokens = await chooseSequenceLength(requested, lengthOf);
  const { end = null, otherEnds } = tokenizer;
  const chat = { end, ...(otherEnds.length > 0 && { otherEnds }), ...(await sharedSystemPrompt(requested)) };
  // Absolute position embeddings would be wrong for the second conversation in a packed sequence.
  const canShare = !requested.graph.layers.some(({ kind }) => kind === 'Positions');
  const counted = { cutOff: 0, unanswered: 0 };
  return {
    settings: { ...requested.settings, tokens, chat },
    key: digestOfJson([conversationRules, tokenizer.digest, { tokens, canShare, movesSystem }]),
    vocabularyWarnings: () => unknownTokenWarnings(requested.some, textOf, tokenizer),
    // The test set is not packed, because the report quotes its conversations individually.
    begin: (set) => conversationPacker({ ...chatTokenizer, tokens, areShared: canShare && set !== 'test', counted }),
    warnings: () => packingWarnings(counted, tokens),
    emptyReason: 'no answer starts within the sequence length; increase model.input.tokens',
    issuesOf: (bytes) => conversationIssues(turnsOfSample(bytes), { ...chatTokenizer, tokens }),
    promptOf(bytes) {
      const stored = turnsOfSample(bytes);
      const turns = fit(stored);
      const prompt = tokenizer.encodePart(template(turns.slice(0, turns.findIndex(isLearned)), true));
      // The model was never trained on an answer after a prompt that fills the sequence.
      return prompt.length < tokens ? prompt : [];
    },
    questionOf(bytes) {
      const all = turnsOfSample(bytes);
      // Prefer the last answer: a multi-turn prompt exercises more of the template.
      const answers = [all.findLastIndex(isLearned), all.findIndex(isLearned)];
      // Other runtimes receive only roles and texts.
      const textOnly = answers.filter((answer) => !all.slice(0, answer).some(({ toolCalls }) => toolCalls));
      const candidates = textOnly.map((answer) => {
        const turns = all.slice(0, answer).map(({ role, content }) => ({ role, content }));
        const text = template(turns, true);
        return { turns, text, tokens: [...tokenizer.encodePart(text)] };
      });
      // Other runtimes continue a trailing assistant turn and interpret special tokens in content, so skip such
      // prompts.
      const portablePrompts = candidates.filter(
        ({ turns, text }) => turns.at(-1)?.role !== assistantRole && !hasEscapedSpecialTokens(text),
      );
      return portablePrompts.find((one) => one.tokens.length < tokens) ?? null;
    },
  };
}

/** Returns the system prompt if all sampled conversations share one. Inference then uses the same prompt. */
async function sharedSystemPrompt({ some }: Options): Promise<Pick<ChatSettings, 'system'>> {
  const prompts = new Set<string | undefined>();
  for await (const bytes of some()) {
    const [first] = turnsOfSample(bytes);
    prompts.add(first?.role === 'system' ? first.content : undefined);
    if (prompts.size > 1) return {};
  }
  const [system] = prompts;
  return system === undefined ? {} : { system };
}

async function hasSystemPrompt({ some, all = some }: Options): Promise<boolean> {
  for await (const bytes of all()) if (turnsOfSample(bytes)[0]?.role === 'system') return true;
  return false;
}

/** Version of the conversation preprocessing; part of the cache key. */
const conversationRules = 'conversations 3';

/** Returns how texts are split into words. A trained model keeps the rules that it was trained with. */
function wordRules(options: Options): Pick<TextSettings, 'keepsTokens' | 'joinsIdentifiers'> {
  const { settings, labels } = options;
  const { textLayout } = labelRules(labels);
  if (textLayout !== 'words' && textLayout !== 'question') return {};
  const isLearned = settings.hasWords || settings.questions;
  const keepsTokens = isLearned ? settings.keepsTokens : true;
  const joinsIdentifiers = isLearned ? settings.joinsIdentifiers : textLayout === 'words';
  return { ...(keepsTokens && { keepsTokens }), ...(joinsIdentifiers && { joinsIdentifiers }) };
}

/** Throws HeadMismatch if the tokenizer does not support text pairs. */
function requirePairs({ between, ends: [begin] }: Awaited<ReturnType<typeof openTokenizer>>): void {
  if (between.length > 0 && begin.length > 0) return;
  const found = 'found a tokenizer without a separator token for text pairs';
  throw new ThawError('HeadMismatch', `spec.model.source: ${found}; expected a BERT, DistilBERT or RoBERTa model`);
}

/** Version of the text preprocessing; part of the cache key. */
const chunkingRules = 'cut 1';

async function chooseSequenceLength(
  { input, labels, graph, some }: Options,
  lengthOf: (bytes: Uint8Array) => number,
): Promise<number> {
  const { textLayout } = labelRules(labels);
  if (input.tokens !== undefined) return input.tokens;
  const most = Math.min(sequenceLengthLimit(graph), textLayout === 'question' ? questionTokensMax : sequenceLengthMax);
  if (textLayout === 'corpus') return Math.min(defaultSequenceLength, most);
  const lengths: number[] = [];
  for await (const bytes of some()) {
    try {
      lengths.push(lengthOf(bytes));
    } catch {
      // The error is reported when the text is tokenized.
    }
  }
  lengths.sort((a, b) => a - b);
  const typicalLength = lengths[Math.ceil(untruncatedFraction * lengths.length) - 1] ?? defaultSequenceLength;
  const requested = textLayout === 'conversation' ? Math.max(typicalLength, defaultSequenceLength) : typicalLength;
  return Math.min(tokensStep * Math.ceil(requested / tokensStep), most);
}

/** Returns the maximum sequence length. */
const sequenceLengthLimit = (graph: Graph): number => Math.min(contextLengthOf(graph), sequenceLengthMax);

interface Lengths {
  readonly texts: number;
  /** The number of truncated texts. */
  readonly cutOff: number;
  /** The sequence length. */
  readonly tokens: number;
  /** The model's maximum sequence length. */
  readonly most: number;
}

function lengthWarnings({ texts, cutOff, tokens, most }: Lengths): string[] {
  if (cutOff === 0) return [];
  const found = `${cutOff} of ${plural(texts, 'text')} ${cutOff === 1 ? 'is' : 'are'} truncated to ${tokens} tokens`;
  return [
    `${found}; ${tokens === most ? "that is the model's maximum sequence length" : 'increase model.input.tokens'}`,
  ];
}

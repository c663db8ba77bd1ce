// Compares Thaw's loss mask with the labels of TRL's SFTTrainer (assistant_only_loss), for the chat templates that TRL
// ships. Thaw uses each model's own template, and TRL its marked version. For each answer, the trained tokens and all
// preceding tokens are compared, and any difference not explained here fails. The tokenizers are SmolLM2's, a variant
// that splits newlines like Llama 3 and Qwen, and a small SentencePiece one, all with the templates' special tokens.

import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { hubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { openSnapshot } from '@thaw/fetching/hub/open-snapshot.ts';
import type { Turn } from '@thaw/tasks/modalities/texts/conversation.ts';
import { type EncodedConversation, encodeConversation } from '@thaw/tasks/modalities/texts/encode-conversation.ts';
import { openChatTokenizer } from '@thaw/tasks/modalities/texts/tokenize.ts';
import { cacheDirectory, repositoryRoot } from '../../packages/setup/locations.mjs';
import { trlPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, type Print, reportFailure } from '../harness/benchmark.ts';
import { requirePython } from '../harness/peer.ts';

const chatMl = { kind: 'lines', bos: '<|im_start|>', eos: '<|im_end|>' };
const families = [
  ...named({ ...chatMl, kind: 'bytes' }, 'smollm2'),
  ...named(chatMl, 'qwen2 qwen2_5 qwen2_5_v2 qwen3 qwen3_v2 qwen3_instruct_2507 qwen3_instruct_2507_v2'),
  ...named(chatMl, 'qwen3_thinking_2507 phi4'),
  ...named({ kind: 'lines', bos: '<|begin_of_text|>', eos: '<|eot_id|>' }, 'llama3 llama3_1 llama3_1_v2 llama3_2'),
  ...named({ kind: 'pieces', bos: '<s>', eos: '</s>' }, 'mistral mistral_v2 mistral_v3'),
  ...named({ kind: 'pieces', bos: '<bos>', eos: '<eos>' }, 'gemma gemma3'),
  ...named({ kind: 'pieces', bos: '<s>', eos: '<|endoftext|>' }, 'phi3 phi3_5'),
  ...named(
    { kind: 'bytes', bos: '<｜begin▁of▁sentence｜>', eos: '<｜end▁of▁sentence｜>' },
    'deepseek_r1_distill deepseek_r1_distill_v2',
  ),
];

function named<T>(family: T, names: string): (T & { readonly name: string })[] {
  return names.split(' ').map((name) => ({ ...family, name }));
}

function spoken(...said: string[]): Turn[] {
  return said.map((content, i) => ({ role: i % 2 === 0 ? 'user' : 'assistant', content }));
}

const system = { role: 'system', content: 'Answer in few words.' };
const conversations = [
  spoken('Who wrote the first program?', 'Ada Lovelace did.'),
  [system, ...spoken('What is 12 times 12?', '144')],
  spoken('Name a colour.', 'Red.', 'Another one?', 'Blue, like the sea.', 'And a last one.', 'Green'),
  [system, ...spoken('Hello', 'Hello!', 'Hello', 'Hello!')],
  spoken('Grüße aus 東京 🗼?', 'Danke schön, ありがとう 🙂'),
  spoken('Write a function.', '```python\ndef one():\n\treturn 1\n```\n\nThat is all.'),
  spoken('  Blanks around?\n', 'Behind it too. \n'),
  spoken('Is 7 prime?', '<think>\nNothing divides it.\n</think>\n\nYes.'),
  spoken('And 8?', '<think>\nIt is even.\n</think>\n\nNo.', 'And 9?', '<think>\nThree times three.\n</think>\n\nNo.'),
];

interface Answer {
  readonly before: readonly number[];
  readonly learned: readonly number[];
}

function answersIn({ ids, learned }: EncodedConversation): Answer[] {
  const starts = [...ids.keys()].filter((place) => learned[place] && !learned[place - 1]);
  return starts.map((start) => {
    const end = learned.indexOf(false, start);
    return { before: ids.slice(0, start), learned: ids.slice(start, end < 0 ? undefined : end) };
  });
}

type Speaker = Awaited<ReturnType<typeof openChatTokenizer>>;

/** Known reasons why TRL's prompt tokens differ, each with a function that removes that difference. */
const reasons = [
  {
    reason: "TRL's template keeps the reasoning of earlier answers, which the model's template omits at inference",
    without: (text: string) =>
      text.replaceAll(/<think>\n[^<]*<\/think>\s*(?=[^<]*<[|｜](im_end|end))/g, '').replaceAll(/(?<=｜>)\n+/g, ''),
  },
  {
    reason: "TRL uses today's date, and Thaw a fixed date",
    without: (text: string) => text.replace(/Today Date: .*/, ''),
  },
];

/** Describes how Thaw's answer tokens differ from TRL's. Unexplained differences start with "WRONG". */
function differences(own: Answer, other: Answer, { end, spell }: Speaker): string[] {
  const shown = (ids: readonly number[]): string => JSON.stringify(spell(ids).slice(-200));
  if (!own.learned.includes(end as number)) return [`WRONG: the stop token of ${shown(own.learned)} is not trained`];
  const found: string[] = [];
  const [ownText, otherText] = [spell(own.before), spell(other.before)];
  // The leading whitespace that Thaw trains on must equal TRL's extra text before the answer.
  const blank = spell([...own.before, ...own.learned.slice(0, 1)]).slice(ownText.length);
  const isShifted = blank.trim() === '' && isDeepStrictEqual(own.learned.slice(1), other.learned);
  if (isShifted) found.push(`Thaw also trains on a leading ${JSON.stringify(blank)}, which the model has to generate`);
  else if (!isDeepStrictEqual(own.learned, other.learned))
    found.push(`WRONG: trains on ${shown(own.learned)}, TRL ${shown(other.learned)}`);
  const before = isShifted ? ownText + blank : ownText;
  if (isShifted ? before === otherText : isDeepStrictEqual(own.before, other.before)) return found;
  const known = before !== otherText && reasons.find(({ without }) => without(before) === without(otherText));
  return [...found, known ? known.reason : `WRONG: prompt ${shown(own.before)}, TRL ${shown(other.before)}`];
}

function compared(turns: readonly Turn[], ofTrl: EncodedConversation | null, speaker: Speaker): string[][] {
  const others = ofTrl ? answersIn(ofTrl) : [];
  try {
    const own = encodeConversation(turns, speaker).flatMap(answersIn);
    if (own.length !== others.length) return [[`WRONG: ${own.length} answers, in TRL ${others.length}`]];
    return own.map((answer, i) => differences(answer, others[i] as Answer, speaker));
  } catch (thrown) {
    if (!(thrown instanceof BadSample)) throw thrown;
    const isThoughtless =
      thrown.message.includes('<think>') && !turns.some(({ content }) => content.includes('<think>'));
    const reason = 'Thaw rejects an answer without reasoning; TRL trains on it after a prompt never used at inference';
    return others.map(() => [isThoughtless ? reason : `WRONG: rejected: ${thrown.message}`]);
  }
}

export interface LossMaskResult {
  readonly template: string;
  readonly replies: number;
  readonly identical: number;
  readonly differences: readonly string[];
}

export async function benchLossMasks(_: BenchmarkOptions, print: Print): Promise<LossMaskResult[]> {
  const python = await requirePython(trlPython());
  return inFolder(async (folder) => {
    const places = { cacheDirectory: cacheDirectory(process.env), hub: hubEnvironment(process.env) };
    const smol = await (await openSnapshot('hf:HuggingFaceTB/SmolLM2-135M-Instruct', places)).fetch('tokenizer.json');
    const prose = await readFile(path.join(repositoryRoot, 'LICENSE'), 'utf8');
    const wanted = { families, conversations, prose, tokenizer: smol?.file };
    await writeFile(path.join(folder, 'wanted.json'), JSON.stringify(wanted));
    print((await python.run(path.join(import.meta.dirname, 'loss_masks.py'), [folder])).trim());
    const labels: Record<string, (EncodedConversation | null)[]> = JSON.parse(
      await readFile(path.join(folder, 'labels.json'), 'utf8'),
    );
    const results: LossMaskResult[] = [];
    for (const { name, kind } of families) {
      const files = { tokenizer: path.join(folder, `${kind}.json`), config: path.join(folder, `${name}.config.json`) };
      const speaker = await openChatTokenizer(files);
      const answers = conversations.flatMap((turns, i) => compared(turns, labels[name]?.[i] ?? null, speaker));
      const found = answers.flat();
      const identical = answers.filter((one) => one.length === 0).length;
      print(`${name}: ${answers.length} answers, ${identical} identical`);
      for (const one of new Set(found)) print(`  ${found.filter((other) => other === one).length} × ${one}`);
      if (found.some((one) => one.startsWith('WRONG'))) reportFailure(`${name}: unexplained differences`);
      results.push({ template: name, replies: answers.length, identical, differences: [...new Set(found)] });
    }
    return results;
  });
}

// What GGUF and a Modelfile say of a result's tokenizer: its tokens, how texts begin and end, and the chat template.
// Where llama.cpp has a switch, it is set by what Thaw's own tokenizer does.

import { readFile } from 'node:fs/promises';
import type { TokenizerFiles } from '@thaw/common/modalities/modality.ts';
import { openTemplate, portableTemplate, signOf } from '@thaw/common/modalities/texts/chat-template.ts';
import { turnsBefore } from '@thaw/common/modalities/texts/conversation.ts';
import { answerEnds, type ChatSettings } from '@thaw/common/modalities/texts/text-settings.ts';
import { openTokenizer } from '@thaw/common/modalities/texts/tokenize.ts';
import type { GgufSettings } from './gguf-file.ts';
import { hasPieces, spaceSign, type TokenizerJson, tokenNames, vocabularySettings } from './gguf-vocabulary.ts';
import type { ModelfileFacts } from './modelfile.ts';

export interface GgufTokenizer extends Omit<ModelfileFacts, 'file'> {
  readonly settings: GgufSettings;
}

/** `rows`: how many the network's table of tokens has. `chat`: absent for a model that continues texts. */
export async function ggufTokenizer(
  files: TokenizerFiles,
  rows: number,
  chat: ChatSettings | undefined,
): Promise<GgufTokenizer> {
  const json = JSON.parse(await readFile(files.tokenizer, 'utf8')) as TokenizerJson;
  const config = JSON.parse(await readFile(files.config, 'utf8'));
  const { encode, encodePart, end } = await openTokenizer(files);
  const names = tokenNames(json, rows);
  const idOf = (name: string): number | undefined => (names.includes(name) ? names.indexOf(name) : undefined);
  const template = chat && openTemplate(config);
  const asked = template ? encodePart(template(turnsBefore('a', chat), true)) : encode('a');
  const [whole, part] = [encode('a'), encodePart('a')];
  const added = whole[0] === part[0] ? undefined : whole[0];
  // A conversation has what its template writes, and no more. llama.cpp leaves out the one of two that would be double.
  const begin = added !== undefined && asked[0] === added ? added : undefined;
  // The first is the one that templates call eos_token.
  const ends = [...new Set([end, ...(chat ? answerEnds(chat) : [])])].filter((id) => id !== undefined);
  // In a conversation words follow a special token, where some tokenizers put no space.
  const letter = encodePart(`${chat ? (names[ends[0] ?? -1] ?? '') : ''}a`).slice(chat ? 1 : 0);
  // llama.cpp has keys for three ends, and knows the usual ones by their names; Ollama reads the whole list.
  const special = {
    bos: added ?? idOf(signOf(config.bos_token)) ?? end,
    ...{ eos: ends[0], eot: ends[1], eom: ends[2] },
    unknown: idOf(signOf(config.unk_token)),
    padding: idOf(signOf(config.pad_token)),
  };
  const known = Object.entries(special).flatMap(([name, id]) => (id === undefined ? [] : [[name, id] as const]));
  const source = portableTemplate(config);
  const settings = {
    ...vocabularySettings(json, names),
    ...Object.fromEntries(known.map(([name, id]) => [`tokenizer.ggml.${name}_token_id`, { whole: id }])),
    'tokenizer.ggml.eos_token_ids': { wholes: ends },
    'tokenizer.ggml.add_bos_token': begin !== undefined,
    'tokenizer.ggml.add_eos_token': !chat && whole.at(-1) !== part.at(-1),
    'tokenizer.ggml.add_space_prefix': hasPieces(json) && names[letter[0] ?? -1]?.startsWith(spaceSign) === true,
    ...(source !== null && { 'tokenizer.chat_template': source }),
  };
  const named = ends.flatMap((id) => names[id] ?? []);
  return { settings, template, system: chat?.system, ends: named, begin: names[begin ?? -1] ?? '' };
}

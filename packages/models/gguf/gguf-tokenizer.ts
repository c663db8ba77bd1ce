// Tokenizer metadata for GGUF and the Modelfile: vocabulary, BOS and EOS tokens, and chat template. llama.cpp's
// tokenizer flags are derived from the observed behavior of Thaw's tokenizer.

import { readFile } from 'node:fs/promises';
import type { TokenizerFiles } from '@thaw/tasks/modalities/modality.ts';
import { openTemplate, portableTemplate, specialTokenOf } from '@thaw/tasks/modalities/texts/chat-template.ts';
import { promptTurns } from '@thaw/tasks/modalities/texts/conversation.ts';
import { type ChatSettings, stopTokensOf } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { openTokenizer } from '@thaw/tasks/modalities/texts/tokenize.ts';
import { modelText } from '../sources/model-file.ts';
import type { GgufSettings } from './gguf-file.ts';
import { isSentencePiece, metaspace, type TokenizerJson, tokenNames, vocabularySettings } from './gguf-vocabulary.ts';
import type { ModelfileFacts } from './modelfile.ts';

export interface GgufTokenizer extends Omit<ModelfileFacts, 'file'> {
  readonly settings: GgufSettings;
}

/** `rows` is the size of the model's embedding table. `chat` is absent for a text completion model. */
export async function ggufTokenizer(
  files: TokenizerFiles,
  rows: number,
  chat: ChatSettings | undefined,
): Promise<GgufTokenizer> {
  const json = JSON.parse(modelText(await readFile(files.tokenizer), files.tokenizer)) as TokenizerJson;
  const config = JSON.parse(modelText(await readFile(files.config), files.config));
  const { encode, encodePart, end } = await openTokenizer(files);
  const names = tokenNames(json, rows);
  const idOf = (name: string): number | undefined => (names.includes(name) ? names.indexOf(name) : undefined);
  const template = chat && openTemplate(config);
  const prompt = template ? encodePart(template(promptTurns('a', chat), true)) : encode('a');
  const [withSpecialTokens, plainIds] = [encode('a'), encodePart('a')];
  const prependedId = withSpecialTokens[0] === plainIds[0] ? undefined : withSpecialTokens[0];
  // A conversation contains only the tokens that its template renders. llama.cpp drops a duplicate BOS token.
  const bosId = prependedId !== undefined && prompt[0] === prependedId ? prependedId : undefined;
  // The first entry is the template's eos_token.
  const stopIds = [...new Set([end, ...(chat ? stopTokensOf(chat) : [])])].filter((id) => id !== undefined);
  // In a conversation, text follows a special token, and some tokenizers add no prefix space there.
  const letterIds = encodePart(`${chat ? (names[stopIds[0] ?? -1] ?? '') : ''}a`).slice(chat ? 1 : 0);
  // llama.cpp has keys for three stop tokens and recognizes common ones by name. Ollama reads the whole list.
  const special = {
    bos: prependedId ?? idOf(specialTokenOf(config.bos_token)) ?? end,
    eos: stopIds[0],
    eot: stopIds[1],
    eom: stopIds[2],
    unknown: idOf(specialTokenOf(config.unk_token)),
    padding: idOf(specialTokenOf(config.pad_token)),
  };
  const known = Object.entries(special).flatMap(([name, id]) => (id === undefined ? [] : [[name, id] as const]));
  const source = portableTemplate(config);
  const settings = {
    ...vocabularySettings(json, names),
    ...Object.fromEntries(known.map(([name, id]) => [`tokenizer.ggml.${name}_token_id`, { whole: id }])),
    'tokenizer.ggml.eos_token_ids': { wholes: stopIds },
    'tokenizer.ggml.add_bos_token': bosId !== undefined,
    'tokenizer.ggml.add_eos_token': !chat && withSpecialTokens.at(-1) !== plainIds.at(-1),
    'tokenizer.ggml.add_space_prefix':
      isSentencePiece(json) && names[letterIds[0] ?? -1]?.startsWith(metaspace) === true,
    ...(source !== null && { 'tokenizer.chat_template': source }),
  };
  const stopTokens = stopIds.flatMap((id) => names[id] ?? []);
  return { settings, template, system: chat?.system, ends: stopTokens, begin: names[bosId ?? -1] ?? '' };
}

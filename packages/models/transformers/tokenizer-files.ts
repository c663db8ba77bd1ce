// Finds the tokenizer of a transformers model. Older models have only BERT's vocab.txt, from which a tokenizer.json is
// generated in the cache folder.

import { createHash } from 'node:crypto';
import path from 'node:path';
import { makeFolder, writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { sourcesFolder } from '@thaw/fetching/fetch-file.ts';
import type { TokenizerFiles } from '@thaw/tasks/modalities/modality.ts';
import { readModelJson, readModelText } from '../sources/model-file.ts';
import { type FetchFile, missing, type TransformerOptions } from './model-files.ts';
import { wordPieceTokenizer } from './word-piece-tokenizer.ts';

const templateName = 'chat_template.jinja';

export interface FoundTokenizer<File> {
  readonly tokenizer: TokenizerFiles;
  readonly files: readonly File[];
}

/** Returns the EOS token ID from a parsed config.json; the first one if it lists several. */
export function eosTokenIdIn(config: unknown): Pick<TokenizerFiles, 'endId'> {
  const [endId] = eosTokenIds(config);
  return endId === undefined ? {} : { endId };
}

function eosTokenIds(config: unknown): number[] {
  const listed = [(Object(config) as { readonly eos_token_id?: unknown }).eos_token_id].flat();
  return listed.filter((one): one is number => Number.isInteger(one) && Number(one) >= 0);
}

/** Returns the tokenizer's files. Throws NotSupported, naming the missing file. */
export async function tokenizerFiles<File extends { readonly file: string }>(
  fetch: FetchFile<File>,
  { what, cacheDirectory, isChat }: Pick<TransformerOptions, 'what' | 'cacheDirectory' | 'isChat'>,
): Promise<FoundTokenizer<File>> {
  const storedConfig = await fetch('tokenizer_config.json');
  if (!storedConfig) throw missing(what, 'tokenizer_config.json');
  // As in transformers, the file overrides the config. Other tasks render no template, so it must not change their digest.
  const config = await withChatTemplate(storedConfig, fetch, cacheDirectory, isChat === true);
  const tokenizer = await fetch('tokenizer.json');
  if (tokenizer) {
    const { files, ...ends } = isChat ? await stopTokensOf(fetch) : { files: [] };
    const found = { tokenizer: tokenizer.file, config: config.file, ...ends };
    return { tokenizer: found, files: [tokenizer, config, ...files] };
  }
  const vocabulary = cacheDirectory === undefined ? null : await fetch('vocab.txt');
  if (!vocabulary || cacheDirectory === undefined) throw missing(what, 'tokenizer.json');
  const text = await readModelText(vocabulary.file, `${what}: vocab.txt`);
  const generated = JSON.stringify(wordPieceTokenizer(text, await readModelJson(config.file), `${what}: vocab.txt`));
  const file = await cachedFile(cacheDirectory, 'tokenizer.json', generated);
  return { tokenizer: { tokenizer: file, config: config.file }, files: [vocabulary, config] };
}

/** Returns a chat model's stop tokens from generation_config.json, or else from config.json. */
async function stopTokensOf<File extends { readonly file: string }>(
  fetch: FetchFile<File>,
): Promise<Pick<TokenizerFiles, 'answerEnds'> & { readonly files: readonly File[] }> {
  const generation = await fetch('generation_config.json');
  const eosConfig = generation ?? (await fetch('config.json'));
  const answerEnds = eosConfig ? eosTokenIds(await readModelJson(eosConfig.file)) : [];
  return { answerEnds, files: generation ? [generation] : [] };
}

/** Writes a derived file to the cache folder, under the hash of its content. */
async function cachedFile(cacheDirectory: string, name: string, content: string): Promise<string> {
  const file = path.join(sourcesFolder(cacheDirectory), createHash('sha256').update(content).digest('hex'), name);
  await makeFolder(path.dirname(file));
  await writeFileAtomic(file, Buffer.from(content), 'writing a tokenizer');
  return file;
}

/** Returns the tokenizer config with the chat template merged in. Newer models store the template separately. */
async function withChatTemplate<File extends { readonly file: string }>(
  config: File,
  fetch: FetchFile<File>,
  cacheDirectory: string | undefined,
  prefersFile: boolean,
): Promise<File> {
  const settings = (await readModelJson(config.file)) as Readonly<Record<string, unknown>>;
  const template =
    (prefersFile || settings.chat_template === undefined) && cacheDirectory !== undefined
      ? await fetch(templateName)
      : null;
  if (!template || cacheDirectory === undefined) return config;
  const text = await readModelText(template.file, templateName);
  // Jinja ignores one trailing newline.
  if ([text, text.replace(/\n$/, '')].some((same) => same === settings.chat_template)) return config;
  const mergedConfig = JSON.stringify({ ...settings, chat_template: text });
  return { ...config, file: await cachedFile(cacheDirectory, 'tokenizer_config.json', mergedConfig) };
}

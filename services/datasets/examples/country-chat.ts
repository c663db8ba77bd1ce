// `example:country-chat`: the questions of `example:country-questions` as conversations. All answers follow one format
// for a chat model to learn: `Peru | capital: Lima`, or `Peru | capital: not said` if the context lacks the fact.

import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { DownloadListener } from '@thaw/fetching/download-listener.ts';
import { ensureExample } from '@thaw/fetching/packages/ensure-example.ts';
import { type CountryQuestion, exampleCountries, factOfQuestion } from './countries.ts';

/** Generates the example and returns the path of its JSONL file. Throws SourceNotFound if the download fails. */
export async function exampleCountryChat(cacheDirectory: string, fetching?: DownloadListener): Promise<string> {
  const folder = await ensureExample('country-chat-v1', cacheDirectory, async (work) => {
    const questions = (await readFile(await exampleCountries(cacheDirectory, fetching), 'utf8')).trim().split('\n');
    const lines = questions.map((line) => `${JSON.stringify(conversationAbout(JSON.parse(line)))}\n`);
    await writeFile(path.join(work, 'chat.jsonl'), lines.join(''));
  });
  return path.join(folder, 'chat.jsonl');
}

/** Converts a question to a conversation. The user message contains the context, followed by the question. */
function conversationAbout({ question, context, answers }: CountryQuestion): object {
  const { country, fact } = factOfQuestion(question);
  return {
    messages: [
      { role: 'user', content: `${context}\n\n${question}` },
      { role: 'assistant', content: `${country} | ${fact}: ${answers.text[0] ?? 'not said'}` },
    ],
  };
}

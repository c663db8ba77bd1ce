// `example:country-chat`: the questions of `example:country-questions` as conversations. All answers follow one format
// for a chat model to learn: `Peru | capital: Lima`, or `Peru | capital: not said` if the context lacks the fact.

import { readFile } from 'node:fs/promises';
import type { DownloadListener } from '@thaw/fetching/download-listener.ts';
import { type CountryQuestion, exampleCountries, factOfQuestion } from './countries.ts';
import { exampleTable } from './example-table.ts';

/** Generates the example and returns the path of its JSONL file. Throws SourceNotFound if the download fails. */
export async function exampleCountryChat(cacheDirectory: string, fetching?: DownloadListener): Promise<string> {
  return exampleTable('country-chat-v1/chat.jsonl', cacheDirectory, async () => {
    const questions = (await readFile(await exampleCountries(cacheDirectory, fetching), 'utf8')).trim().split('\n');
    return questions.map((line) => conversationAbout(JSON.parse(line)));
  });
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

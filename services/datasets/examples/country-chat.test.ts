import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { it } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { parseConversation } from '../testing/parse-conversation.ts';
import { type Country, questionsAbout } from './countries.ts';
import { conversationAbout, exampleCountryChat } from './country-chat.ts';
import { forbidDownloads } from './testing/forbid-downloads.ts';

it('answers each question from its context, in one format', () => {
  const countries = Array.from({ length: 40 }, (_, i): Country => ({ name: `Land${i}`, capital: `City${i}`, language: `Tongue${i}`, money: `coin${i}`, continent: 'Asia' })); // biome-ignore format: one line
  const answers = questionsAbout(countries).map((one) => {
    const [asked, answered] = parseConversation(conversationAbout(one) as Record<string, unknown>);
    const found = /^Land(\d+) \| (capital|language|money): (?:(City|Tongue|coin)(\d+)|not said)$/.exec(
      (answered as { content: string }).content,
    );
    assert.ok(found, JSON.stringify(answered));
    const [, country, , , value = country] = found;
    assert.equal(value, country);
    assert.ok((asked as { content: string }).content.endsWith(`\n\n${one.question}`));
    return found[3];
  });
  assert.deepEqual(new Set(answers), new Set(['City', 'Tongue', 'coin', undefined]));
});

it('has a line for each line of the questions', async (context) => {
  const cache = await temporaryFolder(context);
  const asked = { question: 'What is the capital of Peru?', context: 'It is Lima.', answers: { text: ['Lima'] } };
  await writeFiles(cache, { 'examples/country-questions-v1/questions.jsonl': `${JSON.stringify(asked)}\n`.repeat(2) });
  const messages = [
    { role: 'user', content: 'It is Lima.\n\nWhat is the capital of Peru?' },
    { role: 'assistant', content: 'Peru | capital: Lima' },
  ];
  const list = await readFile(await exampleCountryChat(cache, forbidDownloads), 'utf8');
  assert.equal(list, `${JSON.stringify({ messages })}\n`.repeat(2));
});

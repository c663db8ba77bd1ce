import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type Country, countriesIn, factOfQuestion, questionsAbout } from './countries.ts';

const countries = Array.from({ length: 41 }, (_, i): Country => ({ name: `Land${i}`, capital: `City${i}`, language: `Tongue${i}`, money: `coin${i}`, continent: 'Asia' })); // biome-ignore format: one line

it('generates four questions per country pair, with correct answer offsets or no answer', () => {
  const questions = questionsAbout(countries);
  assert.equal(questions.length, 80);
  assert.equal(new Set(questions.map(({ context }) => context)).size, 20);
  const lacking = questions.filter(({ answers }) => answers.text.length === 0);
  assert.ok(lacking.length > 2 && lacking.length < 25, `${lacking.length} of 80 have no answer`);
  for (const { question, context, answers } of questions) {
    assert.match(context, /^Land\d+ lies in Asia\.( [A-Z][^.]+\.)* Land\d+ lies in Asia\.( [A-Z][^.]+\.)*$/);
    const country = /Land\d+/.exec(question)?.[0];
    const [answer] = answers.text;
    if (answer === undefined) continue;
    assert.equal(context.slice(answers.answer_start[0]).startsWith(answer), true);
    assert.equal(/\d+$/.exec(answer)?.[0], country?.slice('Land'.length));
  }
  assert.deepEqual(questionsAbout(countries.toReversed()), questions);
});

it('uses the first language and currency, and skips countries with unknown facts', () => {
  const peru = { name: 'Peru', capital: 'Lima', continent: 'SA', languages: ['es', 'qu'], currency: ['PEN', 'USD'] };
  const gaps = [{ capital: '' }, { languages: [] }, { currency: ['XXX'] }, { continent: 'AN' }];
  const all = Object.fromEntries([...gaps, {}].map((gap, code) => [code, { ...peru, ...gap }]));
  const names = {
    languages: { es: { name: 'Spanish' }, qu: { name: 'Quechua' } },
    currencies: { PEN: { name: 'sol' }, USD: { name: 'dollar' } },
    continents: { SA: 'South America' },
  };
  assert.deepEqual(countriesIn(all, names), [
    { name: 'Peru', capital: 'Lima', language: 'Spanish', money: 'sol', continent: 'South America' },
  ]);
});

it('parses generated questions, and rejects others', () => {
  assert.deepEqual(factOfQuestion('Which city is Peru governed from?'), { country: 'Peru', fact: 'capital' });
  for (const question of ['So: What is the capital of Peru?', 'What is the capital of Peru? Say it.'])
    assert.throws(() => factOfQuestion(question), { code: 'Internal', message: /Peru.*template/ });
});

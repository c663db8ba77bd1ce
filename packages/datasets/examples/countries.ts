// `example:country-questions`: extractive question answering on templated contexts. Each context describes the
// capitals, languages and currencies of two countries, from the npm package countries-list. Some contexts omit the fact
// that is asked for.

import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { DownloadListener } from '@thaw/fetching/download-listener.ts';
import { withPackage } from '@thaw/fetching/packages/fetch-package.ts';
import { countriesPackage } from '@thaw/fetching/packages/package-pins.ts';
import { exampleTable } from './example-table.ts';

interface Country {
  readonly name: string;
  readonly capital: string;
  readonly language: string;
  readonly money: string;
  readonly continent: string;
}

type Fact = Exclude<keyof Country, 'name' | 'continent'>;

/** Sentence templates for each fact; `*` is replaced by the value. */
const sentenceTemplates: Readonly<Record<Fact, readonly string[]>> = {
  capital: ['Its capital is *.', 'It is governed from *.', 'Most embassies are in *, the capital.'],
  language: ['Children learn * at school.', 'Laws are written in *.', 'The first official language is *.'],
  money: ['People pay with the *.', 'Prices are in *.', 'The currency is called *.'],
};
/** Question templates for each fact; `+` is replaced by the country. */
const questionTemplates: Readonly<Record<Fact, readonly string[]>> = {
  capital: ['What is the capital of +?', 'Which city is + governed from?'],
  language: ['Which language do children learn in +?', 'What is the official language of +?'],
  money: ['What do people pay with in +?', 'What is the currency of +?'],
};
const facts = ['capital', 'language', 'money'] as const;
/** One in this many fact sentences is omitted, so that some questions are unanswerable. */
const omitOneIn = 8;

/** Generates the example and returns the path of its JSONL file. Throws SourceNotFound if the download fails. */
export async function exampleCountries(cacheDirectory: string, fetching?: DownloadListener): Promise<string> {
  return exampleTable('country-questions-v1/questions.jsonl', cacheDirectory, () =>
    withPackage(countriesPackage, { what: 'example:country-questions', fetching }, async (unpacked) => {
      const read = async (name: string): Promise<unknown> =>
        JSON.parse(await readFile(path.join(unpacked, 'package', `${name}.min.json`), 'utf8'));
      const countries = countriesIn(await read('countries'), {
        languages: (await read('languages')) as Named,
        currencies: (await read('currencies')) as Named,
        continents: (await read('continents')) as Names['continents'],
      });
      return questionsAbout(countries);
    }),
  );
}

type Named = Readonly<Record<string, { readonly name: string }>>;

/** Names of languages, currencies and continents, keyed by code. */
interface Names {
  readonly languages: Named;
  readonly currencies: Named;
  readonly continents: Readonly<Record<string, string>>;
}

type Listed = Readonly<
  Record<
    string,
    Readonly<Record<'name' | 'capital' | 'continent', string> & Record<'languages' | 'currency', string[]>>
  >
>;

/** The countries whose facts are all known. */
function countriesIn(all: unknown, { languages, currencies, continents }: Names): Country[] {
  return Object.values(all as Listed).flatMap(({ name, capital, languages: spoken, currency, continent: code }) => {
    const [language, money, continent] = [languages[spoken[0] ?? ''], currencies[currency[0] ?? ''], continents[code]];
    if (!capital || !language || !money || !continent) return [];
    return [{ name, capital, language: language.name, money: money.name, continent }];
  });
}

export interface CountryQuestion {
  readonly question: string;
  readonly context: string;
  readonly answers: { readonly text: readonly string[]; readonly answer_start: readonly number[] };
}

/** Returns the country and the fact that a generated question asks about. */
export function factOfQuestion(question: string): { readonly country: string; readonly fact: Fact } {
  for (const fact of facts) {
    for (const template of questionTemplates[fact]) {
      const [before = '', after = ''] = template.split('+');
      if (question.startsWith(before) && question.endsWith(after))
        return { country: question.slice(before.length, question.length - after.length), fact };
    }
  }
  throw new ThawError('Internal', `"${question}" matches no question template`);
}

/** Pairs the countries and generates four questions per pair, deterministically. */
function questionsAbout(countries: readonly Country[]): CountryQuestion[] {
  const shuffled = countries.toSorted((a, b) => hashBelow(a.name, 2 ** 32) - hashBelow(b.name, 2 ** 32));
  return Array.from({ length: shuffled.length >> 1 }, (_, i) => shuffled.slice(2 * i, 2 * i + 2)).flatMap(
    questionsForPair,
  );
}

function questionsForPair(countries: readonly Country[]): CountryQuestion[] {
  const offsets = new Map<string, number>();
  let context = '';
  for (const country of countries) {
    context += `${context === '' ? '' : ' '}${country.name} lies in ${country.continent}.`;
    for (const fact of facts) {
      if (hashBelow(`${country.name} lacks ${fact}`, omitOneIn) === 0) continue;
      const [before = '', after = ''] = pickTemplate(sentenceTemplates[fact], country, fact).split('*');
      offsets.set(country.name + fact, context.length + 1 + before.length);
      context += ` ${before}${country[fact]}${after}`;
    }
  }
  return countries.flatMap((country, i) => {
    // Ask about two of each country's three facts. The choice can differ between the two countries.
    const questionFacts = facts.filter((_, index) => index !== hashBelow(`${countries[0]?.name} ${i}`, facts.length));
    return questionFacts.map((fact) => {
      const start = offsets.get(country.name + fact);
      const answers =
        start === undefined ? { text: [], answer_start: [] } : { text: [country[fact]], answer_start: [start] };
      return {
        question: pickTemplate(questionTemplates[fact], country, `ask ${fact}`).replace('+', country.name),
        context,
        answers,
      };
    });
  });
}

function pickTemplate(templates: readonly string[], { name }: Country, what: string): string {
  return templates[hashBelow(`${name} ${what}`, templates.length)] as string;
}

/** Hashes a string to an integer from 0 to `count` - 1. */
function hashBelow(text: string, count: number): number {
  return createHash('sha256').update(text).digest().readUInt32BE(0) % count;
}

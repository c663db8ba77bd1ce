import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Annotations, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { normalizeNewlines } from '@thaw/tasks/modalities/texts/read-text.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { indexFiles } from '../../testing/index-files.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import { unusedWarnings } from '../accounting/unused-warnings.ts';
import { DataPath } from '../data-path.ts';
import { beginsWithTags, entities } from './list-entities.ts';

interface Named {
  /** Each entity as `PER Ada`. */
  readonly names: readonly (readonly string[])[];
  readonly misplaced: readonly string[];
  readonly warnings: readonly string[];
  readonly form: string | undefined;
}

/** The entities that are read from a list, text by text. */
async function named(
  context: TestContext,
  list: string | readonly object[],
  { file = 'a.jsonl' }: { readonly file?: string } = {},
): Promise<Named> {
  const folder = await temporaryFolder(context);
  const content = typeof list === 'string' ? list : list.map((one) => JSON.stringify(one)).join('\n');
  await writeFile(path.join(folder, file), content);
  const texts: string[] = [];
  const add = (text: string) => ({ file, offset: texts.push(text), bytes: text.length });
  const dataPath = await DataPath.at(path.join(folder, file), 'spec.data.source');
  const ledger = new InputLedger();
  const found = await entities.find(dataPath, { ledger, of: modalityOf('tokenClassification'), written: { add } });
  const { samples, warnings: own } = (await found?.read()) ?? assert.fail('found nothing');
  const warnings = [...own, ...unusedWarnings(ledger)];
  const names = Array.from(samples, ({ regions }, i) => {
    const { boxes } = unpackAnnotations(regions as Uint8Array) as Extract<Annotations, { kind: 'boxes' }>;
    const text = normalizeNewlines(texts[i] as string);
    assert.ok(!boxes.some(({ isIgnored }) => isIgnored));
    return boxes.map(
      ({ label, edges: [start, , end] }) => `${samples.annotationClasses[label]} ${text.slice(start, end)}`,
    );
  });
  return {
    names,
    warnings,
    form: samples.labelForm,
    misplaced: samples.misplaced.map(({ id, reason }) => `${id} ${reason}`),
  };
}

const ada = 'Ada Lovelace saw Rome';
const both = ['PER Ada Lovelace', 'LOC Rome'];
const labels = [{ start: 0, end: 12, labels: ['PER'] }, { start: 17, end: 21, labels: ['LOC'] }]; // biome-ignore format: a table
const result = labels.map((value) => ({ type: 'labels', value }));

test('the same annotated text yields the same entities in the export format of every supported tool', async (context) => {
  for (const object of [
    { text: ada, entities: [[17, 21, 'LOC'], [0, 12, 'PER']] }, // biome-ignore format: a table
    { text: ada, label: [[0, 12, 'PER'], [17, 21, 'LOC']] }, // biome-ignore format: a table
    { text: ada, entities: [{ id: 1, start_offset: 0, end_offset: 12, label: 'PER' }, { start_offset: 17, end_offset: 21, label: 'LOC' }] }, // biome-ignore format: a table
    { text: ada, label: labels },
    { text: ada, kind: labels.slice(0, 1), position: labels.slice(1), annotation_id: 3 },
    { text: ada, label: [{ start: '0', end: '12', labels: ['PER'] }, { start: '17', end: '21', labels: ['LOC'] }] }, // biome-ignore format: a table
    { text: ada, tokens: [{ text: 'Ada', start: 0 }], spans: [{ start: 0, end: 12, label: 'PER' }, { start: 17, end: 21, label: 'LOC' }] }, // biome-ignore format: a table
    { data: { text: ada }, annotations: [{ result }] },
    { tokens: ada.split(' '), tags: ['B-PER', 'I-PER', 'O', 'B-LOC'] },
    { tokens: ada.split(' '), ner_tags: ['B-PER', 'L-PER', 'O', 'U-LOC'] },
    { tokens: ada.split(' '), tags: ['PER', 'PER', 'O', 'LOC'] },
  ]) {
    const { names, warnings } = await named(context, [object]);
    assert.deepEqual([names, warnings], [[both], []], JSON.stringify(object));
  }
});

test('Label Studio entities come from the first annotation that was not canceled', async (context) => {
  const others = [
    { type: 'relation', from_id: 'a', to_id: 'b', labels: ['saw'] },
    { type: 'choices', value: { choices: ['news'] } },
    { type: 'textarea', value: { start: 0, end: 3, text: ['sure'] } },
  ];
  const data = { text: ada };
  const { names, warnings } = await named(context, [
    { data, annotations: [{ was_cancelled: true, result: [] }, { result: [...result, ...others] }] },
    { data, annotations: [{ was_cancelled: true, result }] },
    { data, annotations: [{ result: [] }] },
    { data, annotations: [] },
  ]);
  assert.deepEqual(names, [both, []]);
  assertMessages(warnings, [/"relation", "choices", "textarea"/, /^not used: 2 unlabeled rows /]);
  const short = { text: ada, annotation_id: 3, kind: labels, note: 'sure', choice: ['news', 'mail'] };
  assert.deepEqual((await named(context, [short, { text: ada, annotation_id: 4 }])).names, [both, []]);
  const page = [{ type: 'hypertextlabels', value: { start: '/p[1]/text()[1]', hypertextlabels: ['PER'] } }];
  await assert.rejects(named(context, [{ data, annotations: [{ result: page }] }]), /found the entity \{"start":"\/p/);
});

/** Texts whose offsets depend on the unit, each with its entity's offsets according to `count`. */
function counted(count: (before: string) => number): { text: string; entities: unknown[] }[] {
  return ['🙂🙂🙂 ', 'Hi,\r\n\r\n\r\n\r\n', '👩‍👩‍👧 e\u0301 ', ''].map((before) => {
    const start = count(before);
    return { text: `${before}Ann went to Oslo`, entities: [[start, start + 3, 'PER'], [start + 12, start + 16, 'LOC']] }; // biome-ignore format: a table
  });
}

test('the unit of entity offsets (code points, UTF-16, graphemes) is inferred from word boundaries', async (context) => {
  const segmenter = new Intl.Segmenter('en');
  for (const count of [
    (before: string) => [...before].length,
    (before: string) => before.length,
    (before: string) => [...segmenter.segment(before)].length,
    (before: string) => [...before.replaceAll('\r\n', '\n')].length,
  ]) {
    const { names, warnings } = await named(context, counted(count));
    assert.deepEqual(names, Array.from({ length: 4 }, () => ['PER Ann', 'LOC Oslo'])); // biome-ignore format: one line
    assert.deepEqual(warnings, []);
  }
});

test("a NER record is skipped if an entity's offsets do not match the entity's text", async (context) => {
  const text = '🙂🙂 Ann\nLee went';
  const lists = [[3, 10, 'Ann\\nLee'], [5, 12, 'Ann\nLee'], [4, 11, 'Ann Lee'], [6, 99, 'Ann'], [2, 3, undefined]] as const; // biome-ignore format: a table
  const { names, misplaced, warnings } = await named(
    context,
    lists.map(([start, end, name]) => ({ text, label: [{ start, end, text: name, labels: ['PER'] }] })),
  );
  assert.deepEqual(names, [['PER Ann\nLee'], ['PER Ann\nLee'], []]);
  assertMessages(warnings, [/^1 entity is blank.*: 1 PER, .*a\.jsonl:5 at 2$/]);
  assertMessages(misplaced, [
    /^a\.jsonl:3 .*"Ann Lee" at offset 4, .*"nn\\nLee "$/,
    /^a\.jsonl:4 .* 6 to 99 .* 15 characters$/,
  ]);
});

test('an entity that starts in the middle of a word or overlaps another entity causes a warning', async (context) => {
  const text = 'The University of Rome';
  const { names, warnings } = await named(context, [
    { text, entities: [[18, 22, 'LOC'], [4, 22, 'ORG'], [4, 22, 'SECRET'], [4, 22, 'ORG']] }, // biome-ignore format: a table
    { text, entities: [[5, 22, 'ORG']] },
  ]);
  assert.deepEqual(names, [['ORG University of Rome'], ['ORG niversity of Rome']]);
  assert.match(warnings[0] ?? '', /^1 entity .*inside a word, .*: 1 ORG, .*a\.jsonl:2 "niv/);
  assert.match(warnings[1] ?? '', /^2 entities overlap .*: 1 SECRET, 1 LOC, /);
});

test('CoNLL lines may use any common tagging scheme', async (context) => {
  const forms: readonly (readonly [string, string])[] = [
    ['a.conll', '-DOCSTART- -X- O O\n\nAda NNP I-NP B-PER\nLovelace NNP I-NP I-PER\nsaw VB O O\nRome NNP I-NP B-LOC\n'],
    ['a.txt', '# id f5458a3a\tdomain=en\nAda _ _ B-PER\nLovelace _ _ E-PER\nsaw _ _ O\nRome _ _ S-LOC\n'],
    ['a.txt', 'Ada B-PER\nLovelace M-PER\nsaw O\nRome S-LOC'],
    ['a.tsv', 'Ada Lovelace\tPER\nsaw\tO\nRome\tLOC\n'],
    ['a.tsv', 'Token\tTag\nAda\tPER\nLovelace\tPER\nsaw\tO\nRome\tLOC\n\nand\tO\n'],
    ['a.tsv', '#\thttp://a.b\n1\tAda\tB-PER\tB-PER\n2\tLovelace\tI-PER\tO\n3\tsaw\tO\tO\n4\tRome\tB-LOC\tO\n'],
  ];
  for (const [file, text] of forms) assert.deepEqual((await named(context, text, { file })).names[0], both, text);
  const numbers = await named(context, '1 CD O\n2 CD O\n\nAda NNP B-PER\n', { file: 'a.txt' });
  assert.deepEqual(numbers.names, [[], ['PER Ada']]);
  const { names } = await named(context, '北 B-LOC\n京 E-LOC\n在 O\n\nIBM S-ORG\nIBM S-ORG', { file: 'a.bio' });
  assert.deepEqual(names, [['LOC 北京'], ['ORG IBM', 'ORG IBM']]);
});

test('a NER table may have one row per word or one row per sentence', async (context) => {
  const forms = [
    'Sentence #,Word,POS,Tag\nSentence: 1,Ada,NNP,B-PER\n,Lovelace,NNP,I-PER\n,saw,VB,O\n,Rome,NNP,B-LOC\nSentence: 2,"""",X,O\n',
    `tokens,tags\n"['Ada', ""Lovelace"", 'saw', 'Rome']","['B-PER', 'I-PER', 'O', 'B-LOC']"\n['a'],['O']\n`,
    `tokens;ner_tags\n"['Ada' 'Lovelace' 'saw'\n 'Rome']";['B-PER' 'I-PER' 'O' 'B-LOC']\n['a'];['O']\n`,
    `Sentence #,Sentence,Tag\n1,${ada},"['B-PER', 'I-PER', 'O', 'B-LOC']"\n2,a,['O']\n`,
    `text,labels\n${ada},B-PER I-PER O B-LOC\nYes,O\n`,
    `text,entities\n${ada},"[(0, 12, 'PER'), (17, 21, 'LOC')]"\n[a],[]\n`,
  ];
  for (const text of forms) assert.deepEqual((await named(context, text, { file: 'a.csv' })).names, [both, []], text);
});

test('entity offsets in a CSV file are aligned whether they count a line break as LF or as CRLF', async (context) => {
  for (const lineEnd of ['\n', '\r\n']) {
    const texts = ['a', 'b\nc', 'd\ne\n\n\n'].map((before) => `${before}\n${ada}`);
    const rows = texts.map((text) => {
      const start = text.replaceAll('\n', lineEnd).indexOf(ada);
      return `"${text}","[[${start}, ${start + 12}, 'PER'], [${start + 17}, ${start + 21}, 'LOC']]"`;
    });
    const { names, warnings } = await named(context, ['text,label', ...rows].join('\n'), { file: 'a.csv' });
    assert.deepEqual([names, warnings], [[both, both, both], []]);
  }
});

test('invalid NER input is rejected with its location and the expected form', async (context) => {
  for (const [list, message, file] of [
    [[{ text: 'a' }], /a\.jsonl:1: found a text without entities; expected "text" with/],
    [[{ text: 'a', entities: [['a', 1, 'X']] }], /the entity \["a",1,"X"\]/],
    [[{ tokens: ['a', 'b'], tags: ['O'] }], /2 tokens without a tag/],
    [[{ tokens: ['a'], tags: [3] }], /numeric tags/],
    [[{ tokens: ['a', 'b'], tags: ['B-X', 'Y'] }], /a\.jsonl:1: found the tags B-X and Y; expected B- or I- before/],
    ['Ada B-PER\nRome\n', /a\.txt:2: found "Rome"; .*tag/, 'a.txt'],
    ['It was a dark night.\nA dog barked.\n', /a\.txt: .*tag O/, 'a.txt'],
    ['word,tag\nAda,PER\n', /columns word, tag; .*Sentence #/, 'a.csv'],
    ['Sentence #,Word,Tag\n,Ada,O\n', /a\.csv:2: .*without a sentence/, 'a.csv'],
    ['id,name\n1,Ada\n', /per line.*or a table/, 'a.csv'],
  ] as const)
    await assert.rejects(named(context, list, { file: file ?? 'a.jsonl' }), { code: 'DataInvalid', message });
});

test('texts that were rejected or ignored in Prodigy are skipped', async (context) => {
  const spans = [{ start: 17, end: 21, label: 'LOC' }];
  const { names, warnings } = await named(
    context,
    ['reject', 'accept', 'ignore'].map((answer) => ({ text: ada, spans, answer })),
  );
  assert.deepEqual(names, [['LOC Rome']]);
  assertMessages(warnings, [/^not used: 2 unlabeled rows /]);
});

test('NER tags such as E-X, or B and I without a class, are converted to entities', async (context) => {
  const tagged = ['E-X I-X I-X', 'B I B', 'X - X'].map((tags) => [{ tokens: ['a', 'b', 'c'], tags: tags.split(' ') }]);
  const found = await Promise.all(tagged.map(async (list) => (await named(context, list)).names[0]));
  assert.deepEqual(found, [
    ['X a', 'X b c'],
    ['NAME a b', 'NAME c'],
    ['X a', 'X c'],
  ]);
});

test('CoNLL lines may have extra columns, such as a word number and a part-of-speech tag', async (context) => {
  const list = '1 Ada NNP B-PER\n2 saw VB O\n\n1 Rome NNP B-LOC\n';
  assert.deepEqual((await named(context, list, { file: 'a.txt' })).names, [['PER Ada'], ['LOC Rome']]);
});

test('NER tokens in a CSV cell are parsed from a Python list with escaped quotes and a trailing comma', async (context) => {
  const list = `tokens,tags\n"['O\\'Hara', 'said', '5""',]","('B-PER', 'O', 'B-SIZE',)"\n`;
  assert.deepEqual((await named(context, list, { file: 'a.csv' })).names, [["PER O'Hara", 'SIZE 5"']]);
});

test('NER records that lack a word, tag, text or class are rejected', async (context) => {
  for (const [file, list, message] of [
    ['a.csv', 'Sentence,Word,Tag\n1,Ada,O\n1,,O\n', /a\.csv:3: found no word;/],
    ['a.csv', 'Sentence,Word,Tag\n1,Ada,\n', /a\.csv:2: found the word "Ada" without a tag/],
    ['a.jsonl', '{"entities": []}', /a\.jsonl:1: found an object without a text/],
    ['a.jsonl', '{"text": "a", "entities": [[0, 1, []]]}', /found the entity \[0,1,\[\]\]/],
    ['a.jsonl', '{"text": "a", "entities": [[0, 1, 7]]}', /found the entity \[0,1,7\]/],
    ['a.jsonl', '{"text": "a", "entities": [[0, 0.5, "X"]]}', /found the entity \[0,0\.5,"X"\]/],
    ['a.jsonl', '{"text": "a", "entities": [["", 1, "X"]]}', /found the entity \["",1,"X"\]/],
    ['a.jsonl', '{"text": "a", "label": "X"}', /found a text without entities/],
    ['a.jsonl', '{"tokens": ["a"]}', /1 token without a tag/],
    ['a.jsonl', '{"tokens": ["a", "b"], "tags": ["O", 3]}', /numeric tags/],
    ['a.jsonl', '{"text": "a", "entities": [[0, 1, ["X", 7]]]}', /found the entity \[0,1,\["X",7\]\]/],
    ['a.jsonl', '{"text": "a", "entities": [[[0], 1, "X"]]}', /found the entity \[\[0\],1,"X"\]/],
    ['a.jsonl', 'Ada went', /a\.jsonl:1: found Ada, /],
  ] as const)
    await assert.rejects(named(context, list, { file }), { code: 'DataInvalid', message });
});

test('the NER file format is detected from the content, not from the file name', async (context) => {
  for (const [list, form] of [
    [[{ text: ada, label: labels }], 'doccano'],
    [[{ data: { text: ada }, annotations: [{ result }] }], 'labelstudio'],
    ['Ada B-PER\nLovelace I-PER\nsaw O\nRome B-LOC', 'conll'],
    ['[ O\nAda B-PER\nLovelace I-PER\nsaw O\nRome B-LOC', 'conll'],
  ] as const) {
    const found = await named(context, list, { file: 'a.txt' });
    assert.deepEqual([found.names, found.form], [[both], form]);
  }
});

test('a CoNLL-style file is detected from two tagged lines or from a Word,Tag header', () => {
  for (const text of ['-DOCSTART-\n# id 1\nAda B-PER\n \nsaw O', 'Ada B-PER\nsaw O\nRome B-LOC\ncut of', 'Word,Tag'])
    assert.equal(beginsWithTags(text), true, text);
  for (const text of ['Ada B-PER', 'Ada B-PER\nsaw O\nIt rained.', 'text,tag'])
    assert.equal(beginsWithTags(text), false, text);
});

test('NER tokens are joined with spaces, except between characters of scripts such as Chinese', async (context) => {
  const tagged = {
    tokens: ['北', '京', 'IBM', '京', 'a', 'b', 'c', 'd'],
    tags: ['X', 'X', 'X', 'X', 'o', '0', '_', ''],
  };
  assert.deepEqual((await named(context, [tagged])).names, [['X 北京 IBM 京']]);
});

test('entity classes that differ only in letter case, such as PER and per, are refused', async (context) => {
  const lines = Array.from({ length: 20 }, (_, i) =>
    JSON.stringify({ tokens: ['Ada', `Bob${i}`], tags: ['B-PER', 'B-per'] }),
  );
  const indexed = indexFiles(context, 'tokenClassification', { 'all.jsonl': lines.join('\n') });
  await assert.rejects(indexed, { code: 'DataInvalid', message: /"PER" and "per"/ });
});

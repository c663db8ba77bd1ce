import assert from 'node:assert/strict';
import { test } from 'node:test';
import { objectsOf } from '../records/json-objects.ts';
import { type ListedQuestion, type QuestionOptions, questionOf, squadIn } from './read-answers.ts';

const context = 'Ada 🙂 lived in London, and died in London.';
const question = 'Where did  Ada live?';
function readQuestions(text: string, file: string, options: QuestionOptions): ListedQuestion[] {
  const squad = squadIn(text)?.map((object, i) => ({ object, line: object.id ?? i + 1 }));
  return (squad ?? [...objectsOf(text, file)]).map(({ object, line }) =>
    questionOf(object, { file, position: String(line) }, options),
  );
}

const read = (text: string, needsAnswers = true): ListedQuestion[] => [
  ...readQuestions(text, 'a.json', { needsAnswers }),
];
const answersOf = ({ text, answers }: ListedQuestion): string[] =>
  answers.map(({ start, end }) => text.slice(start, end));

test('a question is parsed to the same sample from SQuAD JSON and from every other supported format', () => {
  const qas = [{ id: 'x1', question, answers: [{ text: 'London', answer_start: 15 }] }];
  for (const [position, text] of [
    ['x1', JSON.stringify({ version: '1.1', data: [{ title: 'Ada', paragraphs: [{ context, qas }] }] })],
    ['1', JSON.stringify({ data: [{ paragraphs: [{ context, qas: [{ ...qas[0], id: undefined }] }] }] })],
    ['1', JSON.stringify({ question, context, answers: { text: ['London'], answer_start: [15] } })],
    ['1', JSON.stringify([{ question, context, answers: [{ text: ' London', answer_start: 14 }] }])],
    ['1', JSON.stringify({ question, context, answer: 'London', answer_start: 15 })],
    ['1', JSON.stringify({ question, text: context, answer: 'London', answer_start: '15' })],
  ] as const) {
    const [found, ...others] = read(text);
    assert.deepEqual([found?.position, others.length, found?.misplaced], [position, 0, []], text);
    assert.equal(found?.text, `Where did Ada live?\n${context}`);
    assert.deepEqual(answersOf(found as ListedQuestion), ['London'], text);
    assert.equal(found?.answers[0]?.start, found?.text.indexOf('London'));
  }
});

test('answer offsets stay correct in a context with emoji and CRLF line endings', () => {
  const windows = 'One.\r\nTwo. 🙂 Three.';
  const [found] = read(
    JSON.stringify({ question, context: windows, answers: { text: ['Three'], answer_start: [13] } }),
  );
  assert.deepEqual([answersOf(found as ListedQuestion), found?.misplaced], [['Three'], []]);
  assert.equal(found?.context, 'One.\nTwo. 🙂 Three.');
  const [asked] = read(JSON.stringify({ question, context: windows }), false);
  assert.equal(asked?.context, windows, 'inference offsets refer to the original context');
});

test('answer_start may count code points, UTF-16 code units or graphemes', () => {
  const family = 'One.\r\n👩‍👩‍👧 Two. Three.';
  for (const start of [17, 20, 12, 16, 19]) {
    const text = JSON.stringify({ question, context: family, answers: { text: ['Three'], answer_start: [start] } });
    const [one] = readQuestions(text, 'a.json', { needsAnswers: true });
    assert.deepEqual(answersOf(one as ListedQuestion), ['Three'], `${start}`);
  }
});

test('an answer is dropped if the context does not contain it at answer_start', () => {
  const cases: readonly (readonly [object, string[], RegExp | null])[] = [
    [{ text: ['London'], answer_start: [3] }, [], /"London" at offset 3, .*" 🙂 li"$/],
    [{ text: ['London', 'lived'], answer_start: [3, 6] }, ['lived'], /offset 3/],
    [{ text: ['Ada'] }, ['Ada'], null],
    [{ text: ['London'] }, [], /"London".* 2 times/],
    [{ text: ['Rome'] }, [], /"Rome".* 0 times/],
    [{ text: ['x'.repeat(40)] }, [], /^has the answer "x{40}", which/],
    [{ text: ['lived'], answer_start: [' '] }, ['lived'], null],
    [{ text: [], answer_start: [] }, [], null],
  ];
  for (const [answers, expected, message] of cases) {
    const [found] = read(JSON.stringify({ question, context, answers }));
    assert.deepEqual(answersOf(found as ListedQuestion), expected);
    if (message) assert.match(found?.misplaced.join() ?? '', message);
    else assert.deepEqual(found?.misplaced, []);
  }
  for (const fields of [
    { is_impossible: true, answers: [], plausible_answers: [{}] },
    { is_impossible: true, answers: ['Ada'] },
    { answer: ' ' },
  ]) {
    const [none] = read(JSON.stringify({ question, context, ...fields }));
    assert.deepEqual([none?.answers, none?.misplaced], [[], []]);
  }
});

test('a record without a question, context or answers is rejected with its file and line', () => {
  for (const [object, message] of [
    [{ context }, /^a\.json:1: found no question; expected "question", "context" and "answers"/],
    [{ question: ' ', context }, /found no question/],
    [{ question, context: ' ' }, /without a context/],
    [{ question }, /without a context/],
    [{ question, context }, /found a question without answers/],
  ] as const)
    assert.throws(() => read(JSON.stringify(object)), { code: 'DataInvalid', message });
  assert.equal(read(JSON.stringify({ question, context }), false).length, 1);
});

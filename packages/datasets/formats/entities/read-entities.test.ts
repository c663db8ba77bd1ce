import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasEntities, parseEntityObject } from './read-entities.ts';

const answered = (...result: readonly object[]) => ({ data: { text: 'Ada' }, annotations: [{ result }] });

test('a JSON record is detected as NER data if it has tagged tokens or a text with entity spans', () => {
  for (const [object, expected] of [
    [{ tokens: ['Ada'], tags: ['O'] }, true],
    [{ tokens: ['Ada'] }, false],
    [{ words: ['Ada', 7], labels: ['O', 'O'] }, true],
    [{ tokens: ['Ada', {}], tags: ['O', 'O'] }, false],
    [{ text: 'Ada', labels: [[0, 3, 'PER']], annotations: 'none' }, true],
    [{ text: 'Ada', annotations: [{ result: 'none' }] }, false],
    [{ text: 'Ada', entities: [[0, 3, 'PER']] }, true],
    [{ text: 'Ada', entities: [] }, true],
    [{ entities: [[0, 3, 'PER']] }, false],
    [{ text: 'Ada', label: 'calm' }, false],
    [{ text: 'Ada', label: [[0, 3, 'PER'], 'calm'] }, false],
    [answered(), true],
    [answered({ value: { start: 0, end: 3, labels: ['PER'] } }), true],
    [answered({ value: { choices: ['calm'] } }), false],
  ] as const)
    assert.equal(hasEntities(object), expected, JSON.stringify(object));
});

test('entity offsets default to UTF-16 code units for Doccano and to code points for other formats', () => {
  for (const [names, counting] of [
    [{ label: [[0, 3, 'PER']] }, 'units'],
    [{ entities: [{ start_offset: 0, end_offset: 3, label: 'PER' }] }, 'units'],
    [{ entities: [[0, 3, 'PER']] }, 'characters'],
    [{ spans: [{ start: 0, end: 3, type: 'PER' }] }, 'characters'],
    [{ completions: [{ result: [{ value: { start: 0, end: 3, labels: ['PER'] } }] }] }, 'characters'],
  ] as const) {
    const expected = { line: 4, text: 'Ada', names: [{ classes: ['PER'], start: 0, end: 3 }], counting };
    assert.deepEqual(parseEntityObject({ text: 'Ada', ...names }, { file: 'a', line: 4 }), expected);
  }
});

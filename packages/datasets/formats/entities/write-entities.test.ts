import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LabelWriter } from '../label-writer.ts';
import { conllWriter, doccanoWriter } from './list-entities.ts';

const text = '🙂 Ada Lovelace Rome';

function written(writer: LabelWriter, classes: readonly [string, string]): unknown {
  const entities = [
    { class: classes[0], text: 'Ada Lovelace', score: 1, start: 2, end: 14 },
    { class: classes[1], text: 'Rome', score: 1, start: 15, end: 19 },
  ];
  const [file] = writer.write([{ name: 'a', doubt: 0, texts: [text], label: { kind: 'entities', entities } }], {
    model: 'm',
    classes,
  });
  return file?.content;
}

test('CoNLL export tags the first word of an entity with B- and the following words with I-', () => {
  assert.equal(written(conllWriter, ['PER', 'LOC']), '🙂\tO\nAda\tB-PER\nLovelace\tI-PER\nRome\tB-LOC\n\n');
});

test('CoNLL export keeps a mention or hashtag on one line, unless an entity covers only part of it', () => {
  const entities = [
    { class: 'PER', text: '@ada_l', score: 1, start: 0, end: 6 },
    { class: 'LOC', text: 'Rome', score: 1, start: 14, end: 18 },
  ];
  const sample = { name: 'a', doubt: 0, texts: ['@ada_l #trip #Rome'], label: { kind: 'entities', entities } } as const;
  const [file] = conllWriter.write([sample], { model: 'm', classes: ['PER', 'LOC'] });
  assert.equal(file?.content, '@ada_l\tB-PER\n#trip\tO\n#\tO\nRome\tB-LOC\n\n');
});

test('an entity class that contains a space can be exported to Doccano but not to CoNLL', () => {
  const classes = ['PER', 'old town'] as const;
  assert.throws(() => written(conllWriter, classes), {
    code: 'NotSupported',
    message: /^--as conll: .*"old town"/,
  });
  assert.equal(written(doccanoWriter, classes), `{"text":"${text}","label":[[3,15,"PER"],[16,20,"old town"]]}\n`);
});

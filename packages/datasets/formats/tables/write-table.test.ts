import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ModelLabelInfo, SuggestedSample } from '../label-writer.ts';
import { csvWriter } from './write-table.ts';

test("predictions exported as CSV use the job's column names and escape paths that look like formulas", () => {
  const written = (changes: Partial<SuggestedSample>, columns?: ModelLabelInfo['columns']): string => {
    const sample = {
      name: '=1.png',
      doubt: 0,
      label: { kind: 'classes', name: 'cat', score: 0.5 },
      ...changes,
    } as const;
    const [file] = csvWriter.write([sample], { model: 'm', classes: ['cat'], columns });
    return String(file?.content).replaceAll('"', '');
  };
  assert.equal(written({}), 'path,label,probability\n./=1.png,cat,0.5\n');
  assert.equal(written({}, { path: 'photo' }), 'photo,label,probability\n./=1.png,cat,0.5\n');
  assert.equal(written({ texts: ['a', 'b'] }, { textPair: 'reply' }), 'text,reply,label,probability\na,b,cat,0.5\n');
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mayBeMissingValue, whyNoValue } from './missing-values.ts';

test('a spreadsheet error such as #REF! is always a missing value, but a word such as None may be a label', () => {
  for (const text of ['#REF!', '#NAME?', '#¡VALOR!', '#N/A', '#NV', 'Err:502', '###']) {
    assert.equal(whyNoValue(text), 'a spreadsheet error', text);
  }
  assert.equal(whyNoValue('<NA>'), 'a missing-value marker');
  for (const text of ['nan', 'None', 'NULL', 'N/A'])
    assert.deepEqual([whyNoValue(text), mayBeMissingValue(text)], [null, true]);
  for (const text of ['#1', '##', 'cat', 'none', 'Err:5', '']) assert.equal(mayBeMissingValue(text), false, text);
  for (const text of '#NA #YOK #HIÁNYZIK #PUUTTUU #PUUDUB #NENÍ_K_DISPOZICI'.split(' '))
    assert.ok(whyNoValue(text), text);
  for (const text of 'NAN -nan Null (null) nil undefined n/a N.A. n.a.'.split(' '))
    assert.ok(mayBeMissingValue(text), text);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { csvText, formulaSafePath, textOfCell } from './csv-text.ts';

test('CSV strings are quoted and never evaluated as formulas', () => {
  const rows = [
    ['a "b"', 1.5, true],
    ['=1+2', null, undefined],
    ['-3', -3, 0],
    ['a=1', 'x\ny', ''],
  ];
  const lines = ['"n","m","o"', '"a ""b""",1.5,true', `"'=1+2",,`, `"'-3",-3,0`, '"a=1","x\ny",""', ''];
  assert.equal(csvText(['n', 'm', 'o'], rows), lines.join('\n'));
});

test('strings that look like spreadsheet formulas are escaped reversibly in CSV', () => {
  for (const text of ['=a', '+a', '-a', '@a', '\ta', '\ra', "'=a"]) {
    assert.deepEqual([csvText([text], []), textOfCell(`'${text}`)], [`"'${text}"\n`, text]);
  }
  for (const text of ["'tis", '-3', "-it's"]) assert.equal(textOfCell(text), text);
  assert.deepEqual(['=a', '+a', '-a', '@a', 'a=b'].map(formulaSafePath), ['./=a', './+a', './-a', './@a', 'a=b']);
});

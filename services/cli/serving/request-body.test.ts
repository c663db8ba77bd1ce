import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TaskName } from '@thaw/common/task-names.ts';
import { readBody } from './request-body.ts';
import { samplesOf } from './request-samples.ts';

type Body = string | Buffer | FormData | URLSearchParams;

/**
 * The texts that are read of a body; one alone as a string. A header is what fetch says of the body where none is
 * given.
 */
async function heard(body: Body, type?: string, task: TaskName = 'textClassification'): Promise<unknown> {
  const request = new Request('http://localhost/', { method: 'POST', body });
  const contentType = type ?? request.headers.get('content-type') ?? '';
  const { samples, isList } = await samplesOf(Buffer.from(await request.arrayBuffer()), contentType, { task });
  const texts = samples.map(({ bytes }) => Buffer.from(bytes).toString());
  return isList ? texts : texts[0];
}

const curl = 'application/x-www-form-urlencoded';
const formOf = (...fields: readonly (readonly [string, string | File])[]): FormData => {
  const form = new FormData();
  for (const [name, value] of fields) form.append(name, value);
  return form;
};
const file = (text: string): File => new File([text], 'a.txt');
/** A form with a file that has no name, as browsers send one where nobody has chosen a file. */
const unnamed = (text: string): string =>
  `--x\r\nContent-Disposition: form-data; name="a"; filename=""\r\nContent-Type: application/octet-stream\r\n\r\n${text}\r\n--x--\r\n`;

const read: readonly (readonly [what: string, heard: Promise<unknown>, expected: unknown])[] = [
  ['JSON that fetch calls text', heard('{"text": "a b"}'), 'a b'],
  ['JSON without a type', heard('[{"text": "a"}, {"text": "b"}]', ''), ['a', 'b']],
  ['JSON with a byte order mark', heard('\ufeff{"text": "é"}', 'application/json'), 'é'],
  ['JSON that curl calls a form', heard('{"text": "a=b&c"}', curl), 'a=b&c'],
  ['a form', heard(new URLSearchParams({ text: 'a b & c=é' })), 'a b & c=é'],
  ['a form that was typed', heard('text=a b', curl), 'a b'],
  ['a form with several texts', heard('text=a&text=b', curl), ['a', 'b']],
  ['a form in parts', heard(formOf(['text', 'a b'])), 'a b'],
  ['a form in parts under another type', heard(formOf(['text', 'a b']), 'multipart/form-data'), 'a b'],
  ['a file of a page whose other field is empty', heard(formOf(['a', file('x')], ['b', new File([], '')])), ['x']],
  ['a text', heard('[sic] a=b & c', 'text/plain'), '[sic] a=b & c'],
  ['a text that curl calls a form', heard('50 % of a + b', curl), '50 % of a + b'],
  ['a text with its encoding', heard(Buffer.from('é', 'latin1'), 'text/plain; charset=ISO-8859-1'), 'é'],
  ['a text that is JSON itself', heard('{"level": "info"}', 'application/octet-stream'), '{"level": "info"}'],
  ['a question as a form', heard('question=Who%3F&context=He.', curl, 'questionAnswering'), 'Who?\nHe.'],
  ['a picture that curl calls a form', heard('\x89PNG\0', curl, 'imageClassification'), '\x89PNG\0'],
  ['a whole picture that curl calls a form', heard('GIF89a\0', curl, 'imageClassification'), 'GIF89a\0'],
  ['a form whose type is in capitals', heard('text=a', `${curl.toUpperCase()} ; charset=UTF-8`), 'a'],
  ['a form in parts that curl calls encoded', heard(formOf(['text', 'a b']), curl), 'a b'],
  ['a form with the line end of a file', heard('text=a+b\n', curl), 'a b\n'],
  ['a form with the sign for lost letters', heard('text=%EF%BF%BD', curl), '\ufffd'],
  ['a file beside a field that is no text', heard(formOf(['a', file('x')], ['send', 'yes'])), ['x']],
  ['an empty file that has a name', heard(formOf(['a', file('')])), ['']],
  ['a picture beside a text', heard(formOf(['a', file('x')], ['text', 'a']), undefined, 'imageClassification'), ['x']],
  ['a file that has bytes and no name', heard(unnamed('a'), ''), ['a']],
  ['a word that curl calls a form', heard('C++', curl), 'C++'],
  ['a typed text with a sum that curl calls a form', heard('is a+b', curl), 'is a+b'],
  ['a text that is a number', heard('42'), '42'],
  [
    'a text in UTF-16 whose order its mark tells',
    heard(Buffer.from('\ufeff{"text":"é"}', 'utf16le'), 'text/plain; charset=UTF-16'),
    'é',
  ],
];
for (const [what, found, expected] of read) test(`reads ${what}`, async () => assert.deepEqual(await found, expected));

const refused: readonly (readonly [what: string, heard: () => Promise<unknown>, said: RegExp])[] = [
  [
    'JSON with other fields',
    () => heard('{"inputs": "a"}'),
    /^found unexpected JSON with the fields inputs; expected .*"text"/,
  ],
  ['JSON with a fault', () => heard("{'text': 'a'}"), /^found invalid JSON/],
  [
    'JSON in another encoding',
    () => heard(Buffer.from('{"text": "é"}', 'latin1'), 'application/json'),
    /not valid UTF-8/,
  ],
  ['a form with other fields', () => heard('message=a', curl), /^found a form with the fields message; expected/],
  ['a form with files and a text', () => heard(formOf(['a', file('x')], ['text', 'a'])), /fields text and files/],
  ['a form that is not encoded', () => heard('text=a & b', curl), /not URL-encoded.*--data-urlencode/],
  ['an encoded text without a name', () => heard('a+b', curl), /without a field name/],
  ['a form that is called a text', () => heard('text=a', 'text/plain'), /like a form/],
  ['a form in another encoding', () => heard('text=%E9', curl), /not valid UTF-8/],
  ['a form with one field in another encoding', () => heard('text=a&text=%E9', curl), /not valid UTF-8/],
  ['a form without anything', () => heard(unnamed(''), ''), /^found no file in the form/],
  ['a form without a picture', () => heard('text=a', curl, 'imageClassification'), /^found no file in the form/],
  ['a form that is torn', () => heard('text', 'multipart/form-data; boundary=x'), /^found a form .*read;/],
  ['a text for a model of pictures', () => heard('{"text": "a"}', '', 'imageClassification'), /^found unexpected JSON/],
  ['a text without its question', () => heard('He.', '', 'questionAnswering'), /^found a raw file/],
  [
    'files for a model that is asked questions',
    () => heard(formOf(['a', file('x')], ['question', 'Who?']), undefined, 'questionAnswering'),
    /^found a form with the fields question and files;/,
  ],
  [
    'a picture whose zero bytes curl has left out',
    () => heard(Buffer.from('\x89PNG\r\n', 'latin1'), curl, 'imageClassification'),
    /--data-binary/,
  ],
];
for (const [what, found, said] of refused)
  test(`refuses ${what}, and reports what works`, () => assert.rejects(found, { code: 'DataInvalid', message: said }));

test('leaves the bytes of a file unchanged', async () => {
  for (const [bytes, type] of [
    [Buffer.from('GIF89a'), 'text/plain'],
    [Buffer.from('%PDF'), curl],
    [Buffer.from('é', 'latin1'), curl],
    [Buffer.from('\ufeffé'), 'text/plain; charset=utf-8'],
  ] as const) {
    assert.deepEqual(await readBody(bytes, type, ''), { kind: 'file', bytes });
  }
});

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
  ['JSON sent as text/plain', heard('{"text": "a b"}'), 'a b'],
  ['JSON without a content type', heard('[{"text": "a"}, {"text": "b"}]', ''), ['a', 'b']],
  ['JSON with a byte order mark', heard('\ufeff{"text": "é"}', 'application/json'), 'é'],
  ["JSON sent with curl's form content type", heard('{"text": "a=b&c"}', curl), 'a=b&c'],
  ['a form', heard(new URLSearchParams({ text: 'a b & c=é' })), 'a b & c=é'],
  ['a form with unencoded spaces', heard('text=a b', curl), 'a b'],
  ['a form with several texts', heard('text=a&text=b', curl), ['a', 'b']],
  ['a multipart form', heard(formOf(['text', 'a b'])), 'a b'],
  [
    'a multipart form whose content type lacks the boundary',
    heard(formOf(['text', 'a b']), 'multipart/form-data'),
    'a b',
  ],
  ['a form with one file and an empty file field', heard(formOf(['a', file('x')], ['b', new File([], '')])), ['x']],
  ['plain text', heard('[sic] a=b & c', 'text/plain'), '[sic] a=b & c'],
  ["plain text sent with curl's form content type", heard('50 % of a + b', curl), '50 % of a + b'],
  ['plain text in its declared charset', heard(Buffer.from('é', 'latin1'), 'text/plain; charset=ISO-8859-1'), 'é'],
  [
    'JSON sent as application/octet-stream as plain text',
    heard('{"level": "info"}', 'application/octet-stream'),
    '{"level": "info"}',
  ],
  ['a question as a form', heard('question=Who%3F&context=He.', curl, 'questionAnswering'), 'Who?\nHe.'],
  ["PNG bytes sent with curl's form content type", heard('\x89PNG\0', curl, 'imageClassification'), '\x89PNG\0'],
  ["GIF bytes sent with curl's form content type", heard('GIF89a\0', curl, 'imageClassification'), 'GIF89a\0'],
  ['a form with an uppercase content type', heard('text=a', `${curl.toUpperCase()} ; charset=UTF-8`), 'a'],
  ['a multipart form labeled as URL-encoded', heard(formOf(['text', 'a b']), curl), 'a b'],
  ['a form with a trailing newline', heard('text=a+b\n', curl), 'a b\n'],
  ['a form with the Unicode replacement character', heard('text=%EF%BF%BD', curl), '\ufffd'],
  ['a form with a file and an unrelated field', heard(formOf(['a', file('x')], ['send', 'yes'])), ['x']],
  ['an empty file that has a name', heard(formOf(['a', file('')])), ['']],
  [
    'only the image of a form that also has a text field',
    heard(formOf(['a', file('x')], ['text', 'a']), undefined, 'imageClassification'),
    ['x'],
  ],
  ['a non-empty file without a name', heard(unnamed('a'), ''), ['a']],
  ["the word C++ sent with curl's form content type", heard('C++', curl), 'C++'],
  ["text with a space and a plus sign sent with curl's form content type", heard('is a+b', curl), 'is a+b'],
  ['a text that is a number', heard('42'), '42'],
  [
    'UTF-16 text with a byte order mark',
    heard(Buffer.from('\ufeff{"text":"é"}', 'utf16le'), 'text/plain; charset=UTF-16'),
    'é',
  ],
];
for (const [what, found, expected] of read)
  test(`the request parser reads ${what}`, async () => assert.deepEqual(await found, expected));

const refused: readonly (readonly [what: string, heard: () => Promise<unknown>, said: RegExp])[] = [
  [
    'JSON with unknown fields',
    () => heard('{"inputs": "a"}'),
    /^found unexpected JSON with the fields inputs; expected .*"text"/,
  ],
  ['malformed JSON', () => heard("{'text': 'a'}"), /^found invalid JSON/],
  [
    'JSON that is not UTF-8',
    () => heard(Buffer.from('{"text": "é"}', 'latin1'), 'application/json'),
    /not valid UTF-8/,
  ],
  ['a form with unknown fields', () => heard('message=a', curl), /^found a form with the fields message; expected/],
  ['a form with files and a text', () => heard(formOf(['a', file('x')], ['text', 'a'])), /fields text and files/],
  ['a form that is not URL-encoded', () => heard('text=a & b', curl), /not URL-encoded.*--data-urlencode/],
  ['URL-encoded text without a field name', () => heard('a+b', curl), /without a field name/],
  ['a form sent as text/plain', () => heard('text=a', 'text/plain'), /like a form/],
  ['a form that is not UTF-8', () => heard('text=%E9', curl), /not valid UTF-8/],
  ['a form with one field that is not UTF-8', () => heard('text=a&text=%E9', curl), /not valid UTF-8/],
  ['an empty form', () => heard(unnamed(''), ''), /^found no file in the form/],
  ['a form without an image', () => heard('text=a', curl, 'imageClassification'), /^found no file in the form/],
  ['a malformed multipart form', () => heard('text', 'multipart/form-data; boundary=x'), /^found a form .*read;/],
  ['text sent to an image model', () => heard('{"text": "a"}', '', 'imageClassification'), /^found unexpected JSON/],
  ['a context without a question', () => heard('He.', '', 'questionAnswering'), /^found a raw file/],
  [
    'files sent to a question-answering model',
    () => heard(formOf(['a', file('x')], ['question', 'Who?']), undefined, 'questionAnswering'),
    /^found a form with the fields question and files;/,
  ],
  [
    'an image whose null bytes curl has stripped',
    () => heard(Buffer.from('\x89PNG\r\n', 'latin1'), curl, 'imageClassification'),
    /--data-binary/,
  ],
];
for (const [what, found, said] of refused)
  test(`the request parser rejects ${what} and explains why`, () =>
    assert.rejects(found, { code: 'DataInvalid', message: said }));

test('the request parser leaves the bytes of a raw file unchanged', async () => {
  for (const [bytes, type] of [
    [Buffer.from('GIF89a'), 'text/plain'],
    [Buffer.from('%PDF'), curl],
    [Buffer.from('é', 'latin1'), curl],
    [Buffer.from('\ufeffé'), 'text/plain; charset=utf-8'],
  ] as const) {
    assert.deepEqual(await readBody(bytes, type, ''), { kind: 'file', bytes });
  }
});

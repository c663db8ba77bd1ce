// Detects the type of a request body and parses it. Content-Type is often missing or a default: fetch sends every
// string as text/plain, and curl sends every file as a form. Ambiguous bodies are rejected with advice.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type DecodeFailure, decodeText, isEncoding } from '@thaw/common/text/decode-text.ts';
import { knownFile } from '@thaw/common/text/known-files.ts';

export interface SentFile {
  /** The file name given by the client. */
  readonly name: string;
  readonly bytes: Uint8Array;
}

export type RequestBody =
  | { readonly kind: 'json'; readonly value: unknown }
  | {
      readonly kind: 'form';
      readonly fields: readonly (readonly [name: string, value: string])[];
      readonly files: readonly SentFile[];
    }
  /** A raw image, video or text. Text with a declared charset is converted to UTF-8. */
  | { readonly kind: 'file'; readonly bytes: Uint8Array };

/** Content types that clients send by default. */
const formType = 'application/x-www-form-urlencoded';
const typesByDefault: ReadonlySet<string> = new Set(['', 'text/plain', formType]);

/** Throws DataInvalid. `expectedBody` describes the expected body. */
export async function readBody(body: Uint8Array, contentType: string, expectedBody: string): Promise<RequestBody> {
  const [type = ''] = contentType
    .toLowerCase()
    .split(';', 1)
    .map((name) => name.trim());
  const boundary = formStart.exec(Buffer.from(body.subarray(0, 1000)).toString('latin1'))?.[1];
  try {
    if (boundary !== undefined || type === 'multipart/form-data')
      return await parseMultipart(body, { contentType, boundary });
    const encoding = encodingOf(contentType);
    const text = type.includes('json') || typesByDefault.has(type) ? decodeText(body, encoding) : null;
    if (type.includes('json')) return { kind: 'json', value: JSON.parse(stringIn(text)) };
    const rawFile = { kind: 'file', bytes: body } as const;
    if (type === formType && isWithoutZeros(text, body))
      throw new AmbiguousBody(
        'a file with its zero bytes stripped, as `curl -d` sends it; use `curl --data-binary @FILE`',
      );
    if (typeof text !== 'string') return rawFile; // the sample reader reports invalid text
    const other = parseJsonText(text) ?? (type === formType ? parseFormText(text) : requireNoForm(text));
    return other ?? (encoding === undefined ? rawFile : { kind: 'file', bytes: Buffer.from(text) });
  } catch (thrown) {
    if (!(thrown instanceof AmbiguousBody || thrown instanceof SyntaxError)) throw thrown;
    const found = thrown instanceof AmbiguousBody ? thrown.message : `invalid JSON (${thrown.message})`;
    throw new ThawError('DataInvalid', `found ${found}; expected ${expectedBody}`, { cause: thrown });
  }
}

/** Whether readBody() returns a body with this start as a raw video, whatever follows. */
export function startsRawVideo(start: Uint8Array, contentType: string): boolean {
  return !/json|multipart|charset/i.test(contentType) && knownFile(start)?.what === 'a video' && start.includes(0);
}

/** Describes a rejected body, phrased to follow "found". */
class AmbiguousBody extends Error {
  override readonly name = 'AmbiguousBody';
}

/** Matches the start of a multipart body. Many clients send the wrong Content-Type or omit the boundary. */
const formStart = /^--([^\r\n]{1,200})\r\n(?:[\w-]{1,40}:[^\r\n]{0,200}\r\n){0,3}?content-disposition: *form-data/i;

async function parseMultipart(
  body: Uint8Array,
  { contentType, boundary }: { readonly contentType: string; readonly boundary: string | undefined },
): Promise<RequestBody> {
  const type = boundary === undefined ? contentType : `multipart/form-data; boundary="${boundary}"`;
  const form = await new Response(body, { headers: { 'content-type': type } }).formData().catch(() => {
    throw new AmbiguousBody('a form that cannot be read');
  });
  const fields: (readonly [string, string])[] = [];
  const files: SentFile[] = [];
  for (const [name, value] of form) {
    if (typeof value === 'string') fields.push([name, value]);
    // Browsers send an empty, unnamed file if none was selected.
    else if (value.name !== '' || value.size > 0)
      files.push({ name: value.name, bytes: new Uint8Array(await value.arrayBuffer()) });
  }
  return { kind: 'form', fields, files };
}

/** Matches text that looks like JSON, even if it is malformed. */
const jsonStart = /^\s*(?:\[\s*)?\{\s*(?:["'}]|\w+\s*:|$)/;

/** Parses text that is or looks like JSON. Returns null for other text, even if it starts with a bracket. */
function parseJsonText(text: string): RequestBody | null {
  if (!/^\s*[[{]/.test(text)) return null;
  try {
    return { kind: 'json', value: JSON.parse(text) };
  } catch (error) {
    if (jsonStart.test(text)) throw error;
    return null;
  }
}

const fieldStart = /^[\w.[\]-]+=/;
const howToEncode = "; send it with `curl --data-urlencode 'text=…'`, or send plain text as application/octet-stream";

/** Parses a URL-encoded form. Returns null for plain text, which `curl -d` also labels as a form. */
function parseFormText(text: string): RequestBody | null {
  const isEncoded = !/[\s\u0080-\uffff]/.test(text.trimEnd());
  if (!fieldStart.test(text)) {
    if (!isEncoded || !/%[0-9a-f]{2}|[^+]\+[^+]/i.test(text)) return null;
    throw new AmbiguousBody(`URL-encoded text without a field name${howToEncode}`);
  }
  if (!isEncoded && /[&+%]/.test(text))
    throw new AmbiguousBody(`a form that is not URL-encoded but contains "&", "+" or "%"${howToEncode}`);
  const fields = [...new URLSearchParams(text)];
  if (fields.some(([, value]) => value.includes('\ufffd')) && !/%ef%bf%bd/i.test(text))
    throw new AmbiguousBody('a form that is not valid UTF-8');
  return { kind: 'form', fields, files: [] };
}

function requireNoForm(text: string): null {
  if (!/^(text|question|context)=/.test(text)) return null;
  const remedy = `send a form as ${formType}, and a text as application/octet-stream`;
  throw new AmbiguousBody(`text that starts like a form; ${remedy}`);
}

/** Whether the body is an image or video with its zero bytes stripped. Valid files have some in their header. */
function isWithoutZeros(text: string | DecodeFailure | null, body: Uint8Array): boolean {
  return text !== null && typeof text !== 'string' && /^(an image|a video)$/.test(text.found) && !body.includes(0);
}

/** Returns the declared charset, or undefined for UTF-8, which is the default. */
function encodingOf(contentType: string): string | undefined {
  const encoding = /;\s*charset="?([^\s";]+)/i.exec(contentType)?.[1];
  if (encoding === undefined || /^utf-?8/i.test(encoding)) return undefined;
  if (isEncoding(encoding)) return encoding;
  throw new AmbiguousBody(`the unknown encoding ${encoding}`);
}

function stringIn(text: string | DecodeFailure | null): string {
  if (typeof text === 'string') return text;
  throw new AmbiguousBody(text?.found ?? 'no text');
}

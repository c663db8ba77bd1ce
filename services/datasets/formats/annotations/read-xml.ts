// Reads the XML of annotation tools. Regular expressions are enough, because no element nests inside one with the same
// tag.

import { readFile } from 'node:fs/promises';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { decodeText } from '@thaw/common/text/decode-text.ts';

/** The text of a file without its comments. Throws DataInvalid. */
export async function readXml(file: string): Promise<string> {
  const bytes = await readFile(file);
  const encoding = /^<\?xml[^>]*encoding=["']([\w-]+)["']/.exec(bytes.toString('latin1', 0, 200))?.[1];
  const text = decodeText(bytes, encoding);
  if (typeof text === 'string') return text.replace(/<!--[\s\S]*?-->/g, '');
  const location = text.line === undefined ? file : `${file}:${text.line}`;
  throw new ThawError('DataInvalid', `${location}: found ${text.found}; expected the XML of an annotation tool`);
}

const namedEntities: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

/**
 * Resolves XML entities in text or an attribute value. Content that contains tags is only stripped of a CDATA wrapper.
 */
export function unescaped(text: string): string {
  if (text.includes('<')) return text.replace(/^<!\[CDATA\[([\s\S]*)\]\]>$/, '$1');
  if (!text.includes('&')) return text;
  return text.replace(/&(?:#(\d+)|#x([\da-f]+)|(\w+));/gi, (whole, decimal, hexadecimal, name) => {
    if (name !== undefined) return namedEntities[name] ?? whole;
    return String.fromCodePoint(decimal ? Number(decimal) : Number.parseInt(hexadecimal, 16));
  });
}

export interface XmlElement {
  readonly tag: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly content: string;
}

/** Yields the outermost elements, or those that match `tags`, such as `box|polygon`. */
export function* elementsIn(text: string, tags = '[\\w:.-]+'): Generator<XmlElement> {
  const element = new RegExp(`<(${tags})(\\s[^>]*?)??(?:/>|>([\\s\\S]*?)</\\1>)`, 'g');
  for (const [, tag = '', written = '', content = ''] of text.matchAll(element)) {
    if (written === '') {
      yield { tag, attributes: {}, content };
      continue;
    }
    const pairs = written.matchAll(/([\w:]+)=(?:"([^"]*)"|'([^']*)')/g);
    const attributes = Object.fromEntries(
      [...pairs].map(([, key, one, other]) => [key, unescaped(one ?? other ?? '')]),
    );
    yield { tag, attributes, content };
  }
}

/** Returns an element's attributes and the contents of its children, by name. */
export function xmlFields({ attributes, content }: XmlElement): Record<string, string> {
  const fields = { ...attributes };
  for (const child of elementsIn(content))
    fields[child.tag] ||= child.content || Object.values(child.attributes).join(' ');
  return fields;
}

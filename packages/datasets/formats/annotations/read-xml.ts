// Reads the XML files of annotation tools, in the encoding that they declare.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { isEncoding, previewText, requireText } from '@thaw/common/text/decode-text.ts';
import type { XmlElement } from '@thaw/common/text/xml.ts';
import { readFile } from '../../storage/mounts.ts';
import { datasetFile, type Encoding } from '../records/read-text.ts';

const declarationBytesMax = 200;

/** Returns a file's text. Throws DataInvalid. */
export async function readXml(file: string, source: Encoding = {}): Promise<string> {
  const bytes = await readFile(file);
  const described = datasetFile(file, source, 'the XML of an annotation tool');
  const [, encoding = ''] =
    /^<\?xml[^>]*encoding\s*=\s*["']([\w-]+)["']/.exec(previewText(bytes.subarray(0, declarationBytesMax))) ?? [];
  // Some tools declare "ANSI", which names no encoding. .NET declares UTF-16 in files that it saves as UTF-8.
  const isDeclared = isEncoding(encoding) && !/^(utf-?16|unicode)/i.test(encoding);
  return requireText(bytes, isDeclared ? { ...described, encoding, setting: undefined } : described);
}

/** Throws DataInvalid if an element has no end tag. */
export function requireClosed({ tag, isClosed }: XmlElement, location: string): void {
  if (isClosed) return;
  throw new ThawError('DataInvalid', `${location}: found <${tag}> without </${tag}>; expected a complete XML file`);
}

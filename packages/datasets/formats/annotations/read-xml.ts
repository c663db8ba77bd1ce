// Reads the XML files of annotation tools, in the encoding that they declare.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { XmlElement } from '@thaw/common/text/xml.ts';
import { readFile } from '../../storage/mounts.ts';
import { requireText } from '../records/read-text.ts';

/** Returns a file's text. Throws DataInvalid. */
export async function readXml(file: string): Promise<string> {
  const bytes = await readFile(file);
  const encoding = /^<\?xml[^>]*encoding=["']([\w-]+)["']/.exec(bytes.toString('latin1', 0, 200))?.[1];
  return requireText(bytes, file, 'the XML of an annotation tool', encoding);
}

/** Throws DataInvalid if an element has no end tag. */
export function requireClosed({ tag, isClosed }: XmlElement, location: string): void {
  if (isClosed) return;
  throw new ThawError('DataInvalid', `${location}: found <${tag}> without </${tag}>; expected a complete XML file`);
}

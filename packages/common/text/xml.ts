// Parses XML into a tree. The parser is lenient, because scripts often write annotations without escaping "&". It never
// expands the entities of a DTD.

import { Parser } from 'htmlparser2';

export interface XmlElement {
  readonly tag: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly children: readonly XmlElement[];
  /** The element's own text, decoded and trimmed. */
  readonly text: string;
  /** The unparsed XML between the element's tags. */
  readonly innerXml: string;
  /** False if the end tag is missing, as in a truncated file. */
  readonly isClosed: boolean;
}

/** An element whose end tag is still to come. */
interface OpenElement extends Pick<XmlElement, 'tag' | 'attributes'> {
  readonly children: XmlElement[];
  readonly start: number;
  text: string;
}

/**
 * Returns the document, whose children are the top-level elements. Elements nested deeper than `depthMax` appear only
 * in `innerXml`, which saves memory for large files.
 */
export function parseXml(xml: string, depthMax = 64): XmlElement {
  const ancestors: OpenElement[] = [];
  let open: OpenElement = { tag: '', attributes: {}, children: [], start: 0, text: '' };
  const parser = new Parser(
    {
      onopentag(tag, attributes) {
        ancestors.push(open);
        open = { tag, attributes, children: [], start: parser.endIndex + 1, text: '' };
      },
      ontext(text) {
        open.text += text;
      },
      onclosetag(name, isImplied) {
        const { tag, attributes, children, start, text } = open;
        // A start tag that is cut off is closed without having been opened.
        if (name !== tag) return;
        open = ancestors.pop() ?? open;
        if (ancestors.length >= depthMax) return;
        const isClosed = !isImplied || xml.endsWith('/>', start);
        const innerXml = xml.slice(start, parser.startIndex);
        open.children.push({ tag, attributes, children, text: text.trim(), innerXml, isClosed });
      },
    },
    { xmlMode: true },
  );
  parser.end(xml);
  return { tag: '', attributes: {}, children: open.children, text: open.text.trim(), innerXml: xml, isClosed: true };
}

/** Returns the outermost descendants with a tag, in document order. */
export function findElements(parent: XmlElement, tag: string | RegExp): XmlElement[] {
  const found: XmlElement[] = [];
  const visit = ({ children }: XmlElement): void => {
    for (const child of children) {
      if (typeof tag === 'string' ? child.tag === tag : tag.test(child.tag)) found.push(child);
      else visit(child);
    }
  };
  visit(parent);
  return found;
}

/** Returns the first child with a tag, or else the first such descendant; undefined if it is missing or not closed. */
export function findElement(parent: XmlElement | undefined, tag: string): XmlElement | undefined {
  const found = parent && (parent.children.find((child) => child.tag === tag) ?? findElements(parent, tag)[0]);
  return found?.isClosed ? found : undefined;
}

export function findText(parent: XmlElement | undefined, tag: string): string | undefined {
  return findElement(parent, tag)?.text;
}

// Runs the live page's script without a browser, with as much of a document as the script asks for.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createContext, runInContext } from 'node:vm';
import { liveScript } from './live-script.ts';

const textNode = 3;

/** A node with what the script uses of it. */
class FakeNode {
  readonly nodeName: string;
  readonly nodeType: number;
  data: string;
  readonly values: Map<string, string>;
  readonly childNodes: FakeNode[] = [];
  parent: FakeNode | null = null;

  constructor(name: string, { data = '', attributes = {}, children = [] as readonly FakeNode[] } = {}) {
    this.nodeName = name;
    this.nodeType = name === '#text' ? textNode : 1;
    this.data = data;
    this.values = new Map(Object.entries(attributes));
    for (const child of children) this.append(child);
  }

  get attributes() {
    return Array.from(this.values, ([name, value]) => ({ name, value }));
  }

  hasAttribute = (name: string): boolean => this.values.has(name);
  getAttribute = (name: string): string | null => this.values.get(name) ?? null;
  setAttribute = (name: string, value: string): void => void this.values.set(name, value);
  removeAttribute = (name: string): void => void this.values.delete(name);

  append(child: FakeNode): void {
    child.remove();
    child.parent = this;
    this.childNodes.push(child);
  }

  remove(): void {
    this.parent?.childNodes.splice(this.parent.childNodes.indexOf(this), 1);
  }

  replaceWith(next: FakeNode): void {
    const siblings = this.parent?.childNodes as FakeNode[];
    next.remove();
    next.parent = this.parent;
    siblings[siblings.indexOf(this)] = next;
  }

  get text(): string {
    const own = this.attributes.map(({ name, value }) => ` ${name}=${value}`).join('');
    const inner = this.childNodes.map((child) => child.text).join('');
    return this.nodeType === textNode ? this.data : `<${this.nodeName}${own}>${inner}</>`;
  }
}

const text = (data: string): FakeNode => new FakeNode('#text', { data });
const element = (name: string, attributes: Record<string, string>, ...children: readonly FakeNode[]): FakeNode =>
  new FakeNode(name, { attributes, children });

/** The script's own functions. Its first request never ends. */
function script() {
  const connection = { textContent: '', dataset: { lost: 'lost' } };
  const document = { getElementById: () => connection, querySelectorAll: () => [] };
  const never = () => new Promise(() => undefined);
  const context = createContext({
    document,
    Node: { TEXT_NODE: textNode },
    AbortController,
    fetch: never,
    setTimeout: () => 0,
    clearTimeout: () => undefined,
  });
  runInContext(liveScript, context);
  return context as { readonly patch: (old: FakeNode, next: FakeNode) => void };
}

test("the live page's script updates a section in place, keeping expanded <details> elements open", () => {
  const kept = element('details', { open: '', class: 'old', id: '1' }, text('a'));
  const old = element('section', {}, kept, element('p', {}, text('b')), text('c'), text('d'));
  const next = () =>
    element('section', { class: 'new' }, element('details', { id: '2' }, text('A')), element('ul', {}), text('c'));
  script().patch(old, next());
  // Details that somebody has opened stay open.
  assert.equal(old.text, '<section class=new><details open= id=2>A</><ul></>c</>');
  assert.equal(old.childNodes[0], kept);
  script().patch(old, element('section', { class: 'new' }, text('x')));
  assert.equal(old.text, '<section class=new>x</>');
  script().patch(old, next());
  assert.equal(old.text, next().text);
});

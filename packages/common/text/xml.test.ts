import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findElement, findElements, findText, parseXml } from './xml.ts';

test('the XML parser decodes standard entities such as &amp;, and leaves others such as &nbsp; unchanged', () => {
  for (const [xml, text] of [
    ['<a> x &amp; &#233;&#xE9; &lt;c&gt; </a>', 'x & éé <c>'],
    ['<a>R&D &nbsp;</a>', 'R&D &nbsp;'],
    ['<a>x<![CDATA[ &amp; </a>]]></a >', 'x &amp; </a>'],
    ['<!-- <a>x</a> --><a b = "1>0">y</a>', 'y'],
    ['<!DOCTYPE a [<!ENTITY e "x">]><a>&e;</a>', '&e;'],
    ['<a />', ''],
  ] as const)
    assert.equal(findText(parseXml(xml), 'a'), text, xml);
});

test('a truncated XML document has no root element', () => {
  const xml = '<a><b c="1"/><b>x</b></a>';
  for (let end = 0; end < xml.length; end++) assert.equal(findElement(parseXml(xml.slice(0, end)), 'a'), undefined);
  assert.equal(findElement(parseXml(xml), 'a')?.children.length, 2);
});

test('an XML lookup prefers a direct child to an earlier descendant', () => {
  assert.equal(findText(parseXml('<b><a>inner</a></b><a>own</a>'), 'a'), 'own');
});

test('the XML parser leaves elements beyond the depth limit unparsed', () => {
  const elements = findElements(parseXml('<a><b><c d="1"/></b><b/></a>', 2), 'b');
  assert.deepEqual(
    elements.map(({ children, innerXml }) => [children.length, innerXml]),
    [
      [0, '<c d="1"/>'],
      [0, ''],
    ],
  );
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { readXml } from './read-xml.ts';

test('an XML annotation file is decoded with the encoding given in its XML declaration', async (context) => {
  const root = await temporaryFolder(context);
  const read = async (text: string): Promise<string> => {
    await writeFiles(root, { 'a.xml': Buffer.from(text, 'latin1') });
    return readXml(`${root}/a.xml`);
  };
  const head = '<?xml version="1.0" encoding="ISO-8859-1"?>';
  assert.equal(await read(`${head}<b>Käfer</b>`), `${head}<b>Käfer</b>`);
  for (const name of ['ANSI', 'utf-16']) {
    const text = `<?xml version="1.0" encoding="${name}"?><b>cat</b>`;
    assert.equal(await read(text), text);
  }
  for (const [text, found] of [
    ['<?xml version="1.0" encoding="ANSI"?><a>Käfer</a>', 'a.xml: .*UTF-8'],
    ['<a>\nKäfer</a>', 'a.xml: .*UTF-8'],
    ['\x1f\x8b\b\0', 'a.xml: .*gzip'],
  ] as const)
    await assert.rejects(read(text), { message: new RegExp(`^${root}/${found}.*XML`) });
});

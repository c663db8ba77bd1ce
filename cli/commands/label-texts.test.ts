import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyResult } from '../../test/support/fixtures/tiny-result.ts';
import {
  entityChanges,
  textClassChanges,
  writeTinyEntities,
  writeTinyTexts,
} from '../../test/support/fixtures/tiny-texts.ts';
import { type CapturedWorld, capturedWorld } from '../testing/captured-world.ts';
import { labelCommand } from './label.ts';

const formats = ['safetensors'] as const;

async function label(folder: string, ...args: string[]): Promise<CapturedWorld> {
  const world = capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') });
  await labelCommand(world).parseAsync(['out', ...args, '--engine', 'cpu'], { from: 'user' });
  return world;
}

it('thaw label writes predicted named entities in the format of the training data', async (context) => {
  const folder = await temporaryFolder(context);
  const write = async (place: string): Promise<void> => {
    await writeTinyTexts(place);
    await writeTinyEntities(place);
  };
  await writeTinyResult(folder, { formats, changes: { spec: entityChanges }, write });
  await writeFile(path.join(folder, 'new.txt'), '🦊 ABC is\r\nin ab7.');
  const world = await label(folder, 'new.txt', '--to', 'todo');
  assert.equal(world.stdoutText(), '1 text in todo.jsonl as doccano\n');
  const written = JSON.parse(await readFile(path.join(folder, 'todo.jsonl'), 'utf8'));
  assert.equal(written.text, '🦊 ABC is\r\nin ab7.');
  for (const [start, end, name] of written.label as [number, number, string][]) {
    assert.ok(['PER', 'LOC'].includes(name));
    assert.match(written.text.slice(start, end), /^\S.*\S$|^\S$/su);
  }
  await assert.rejects(label(folder, 'new.txt', '--to', 'todo.jsonl'), { code: 'OutputConflict' });
});

it('thaw label writes texts with their predicted classes to CSV, and escapes formulas', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyResult(folder, { formats, changes: { spec: textClassChanges }, write: writeTinyTexts });
  await writeFile(path.join(folder, 'new.csv'), 'text\n"=1+1, he said"\nThis is text 3!\nThis is text 3!\n');
  const world = await label(folder, 'new.csv', '--to', 'todo.csv', '--as', 'csv', '--limit', '3');
  assert.match(world.stdoutText(), /^2 texts in todo\.csv as csv, .*; 1 near-duplicate /);
  const lines = (await readFile(path.join(folder, 'todo.csv'), 'utf8')).trimEnd().split('\n');
  assert.equal(lines[0], '"text","label","probability"');
  assert.match(lines.find((line) => line.includes('1+1')) ?? '', /^"'=1\+1, he said","(calm|loud)",0\.\d+$/);
});

// Splits example:country-chat into chat.jsonl for training and others.jsonl for evaluation, with no passage in both.
// With `short`, the questions omit their passages and all have an answer.
// Usage: `node --import tsx bench/chat/make-dataset.ts FOLDER [COUNT [short]]`

import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { exampleCountryChat } from '@thaw/datasets/examples/country-chat.ts';
import { cacheDirectory } from '../../services/setup/locations.mjs';

const [folder = '.', wanted = '200', form = ''] = process.argv.slice(2);
const held = 60;

const list = await readFile(await exampleCountryChat(cacheDirectory(process.env)), 'utf8');
const whole = list.trim().split('\n');
const short = whole.filter((line) => !line.includes('not said')).map((line) => line.replace(/"content":"[^"]*\\n\\n/, '"content":"')); // biome-ignore format: one line
const lines = form === 'short' ? short : whole;
// Four consecutive questions share a passage.
const from = 4 * Math.ceil(Number(wanted) / 4);
await writeFile(path.join(folder, 'chat.jsonl'), `${lines.slice(0, Number(wanted)).join('\n')}\n`);
await writeFile(path.join(folder, 'others.jsonl'), `${lines.slice(from, from + held).join('\n')}\n`);

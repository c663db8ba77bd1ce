// Trains the default chat model with `thaw run chat.jsonl` on a part of example:country-chat. Counts the replies to
// held-out questions that have the dataset's format, and those that match exactly.

import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { openTrainedModel } from '@thaw/cli/inference/open-trained-model.ts';
import type { Turn } from '@thaw/common/modalities/texts/conversation.ts';
import { exampleCountryChat } from '@thaw/datasets/examples/country-chat.ts';
import { parseConversation } from '@thaw/datasets/testing/parse-conversation.ts';
import { openModel } from '@thaw/trainer/inference/model-runner.ts';
import { cacheDirectory } from '../../services/setup/locations.mjs';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { runCommand } from '../harness/thaw-run.ts';

/** Multiples of four, because four consecutive questions share a passage. */
const [trained, heldOut] = [200, 60];
const format = /^[^|]+ \| (capital|language|money): [^|]+$/;

export async function benchChatAccuracy(_: BenchmarkOptions, print: Print): Promise<object[]> {
  const lines = (await readFile(await exampleCountryChat(cacheDirectory(process.env)), 'utf8')).trim().split('\n');
  return inFolder(async (folder) => {
    await writeFile(path.join(folder, 'chat.jsonl'), `${lines.slice(0, trained).join('\n')}\n`);
    await runCommand(['run', 'chat.jsonl', '--out', 'out'], { cwd: folder });
    const model = await openTrainedModel(path.join(folder, 'out'));
    const runner = await openModel({ ...model, engine: 'tensorflow', threads: 2 });
    let [formatted, exact] = [0, 0];
    for (const line of lines.slice(trained, trained + heldOut)) {
      const [question, expected] = (parseConversation(JSON.parse(line)) as readonly Turn[]).map(
        ({ content }) => content,
      );
      const request = { text: question as string, tokens: 24, temperature: 0, topP: 1, seed: 1 };
      const { text, isEnded } = await runner.generate(
        request,
        () => undefined,
        () => false,
      );
      if (!isEnded || !format.test(text)) continue;
      formatted += 1;
      exact += Number(text === expected);
    }
    print(`${formatted} of ${heldOut} correctly formatted, ${exact} exact matches`);
    return [{ trained, heldOut, formatted, exact }];
  });
}

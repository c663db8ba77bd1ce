// The page of `thaw serve` in a real browser: dropped files and typed text get predictions, and model output is
// escaped.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { chatEndpoints } from '@thaw/inference/serving/chat/chat-endpoints.ts';
import { generateRoute } from '@thaw/inference/serving/generate-route.ts';
import type { GenerationQueue } from '@thaw/inference/serving/generation-queue.ts';
import { type Route, startModelServer } from '@thaw/inference/serving/model-server.ts';
import { predictRoute } from '@thaw/inference/serving/predict-route.ts';
import type { PredictionQueue } from '@thaw/inference/serving/prediction-queue.ts';
import { chromiumFile, type Page, withPage } from '../support/chromium.ts';

const browser = chromiumFile();
const skip = browser === null ? 'Chromium is not installed' : false;
const name = '<img src=x onerror=alert(1)>';

const queue: PredictionQueue = {
  submit: async (samples) =>
    samples
      .filter((one) => 'bytes' in one)
      .map(({ bytes }) => ({ label: name, heard: bytes.length, probabilities: { [name]: 0.9, cat: 0.1 } })),
  waiting: () => 0,
  unhealthy: () => null,
  close: async () => undefined,
};

async function answered(task: TaskName, act: string): Promise<string> {
  const route = predictRoute({ task, queue, bodyBytesMax: 1000 });
  return onPage(task, route, async (page) => {
    await page.evaluate(act);
    let text = '';
    while (!text.includes('heard')) text = await page.evaluate(`document.getElementById('answers').innerText`);
    return text;
  });
}

async function onPage<T>(task: TaskName, route: Route, work: (page: Page) => Promise<T>, refusals = 0): Promise<T> {
  const server = await startModelServer({ result: { name: 'pets', task }, route, listen: '127.0.0.1:0' });
  try {
    return await withPage(browser as string, `http://${server.address}/`, async (page: Page) => {
      await page.show({ width: 800, height: 500 });
      const found = await work(page);
      // The browser also logs each request that the server refuses.
      assert.deepEqual(
        page.complaints.map((one) => (one.includes('status of 400') ? 400 : one)),
        Array(refusals).fill(400),
      );
      return found;
    });
  } finally {
    await server.close();
  }
}

test('a file dropped anywhere on the serving page gets a prediction', { skip, timeout: 120_000 }, async () => {
  const drop = `{
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File(['abcd'], 'a.png'));
    document.dispatchEvent(new DragEvent('drop', { dataTransfer, cancelable: true }));
  }`;
  const text = await answered('imageClassification', drop);
  assert.match(text, /heard\s+4/);
  assert.ok(text.includes(`${name}\t90.0 %`), text);
});

test("the serving page submits a question with its context and shows the model's answer", {
  skip,
  timeout: 120_000,
}, async () => {
  const type = `{
    document.getElementById('question').value = 'Who?';
    document.getElementById('text').value = 'Me.';
    document.getElementById('form').requestSubmit();
  }`;
  assert.match(await answered('questionAnswering', type), /heard\s+8/);
});

test('the serving page streams generated text until the user stops the generation', {
  skip,
  timeout: 120_000,
}, async () => {
  let isLeft = false;
  const writing: GenerationQueue = {
    async write({ text, tokens }, { onText, signal }) {
      onText(' and');
      if (tokens === 2) return { text: ' and', tokens: 2, givenTokens: 1, sparedTokens: 0, isEnded: true, seconds: 1 };
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      isLeft = true;
      throw new Error(String(text));
    },
    waiting: () => 0,
    unhealthy: () => null,
    close: async () => undefined,
  };
  const said = await onPage('languageModeling', generateRoute(writing), async (page) => {
    const until = async (found: string): Promise<void> => {
      while (!(await page.evaluate<string>(`said.textContent + '|' + text.value`)).includes(found));
    };
    await page.evaluate(`text.value = 'You'; byId('tokens').value = 2; form.requestSubmit()`);
    await until('2 tokens in 1.0 s|You and');
    await page.evaluate(`byId('tokens').value = 3; form.requestSubmit()`);
    await until('|You and and');
    await page.evaluate('form.requestSubmit()');
    await until('stopped|');
    return page.evaluate<string>('button.textContent');
  });
  assert.equal(said, 'Generate');
  while (!isLeft) await new Promise((resolve) => setImmediate(resolve));
});

test('the chat page streams replies and keeps its conversation history after a rejected message', {
  skip,
  timeout: 120_000,
}, async () => {
  const sent: string[][] = [];
  const chat: GenerationQueue = {
    ...queue,
    async write({ text }, { onText, signal }) {
      const turns = typeof text === 'string' ? [] : text.map(({ role, content }) => `${role}: ${content}`);
      sent.push(turns);
      if (turns.at(-1) === 'user: long') throw new ThawError('DataInvalid', 'too long');
      onText('<b>yes');
      if (turns.at(-1) === 'user: slow') await new Promise((resolve) => signal.addEventListener('abort', resolve));
      return { text: '', tokens: 2, givenTokens: 1, sparedTokens: 0, isEnded: true, seconds: 1 };
    },
  };
  await onPage(
    'chat',
    { ...generateRoute(chat), others: chatEndpoints(chat, 'pets') },
    async (page) => {
      const say = async (message: string, until = '!writing'): Promise<void> => {
        await page.evaluate(
          `text.value = ${JSON.stringify(message)}; text.dispatchEvent(new KeyboardEvent('keydown', { key: 'Enter' }))`,
        );
        while (!(await page.evaluate<boolean>(until)));
      };
      await say(name);
      await say('long');
      assert.deepEqual(await page.evaluate(`[text.value, said.textContent, log.querySelectorAll('*').length]`), [
        'long',
        'too long',
        2,
      ]);
      await say('slow', `log.lastChild.textContent === '<b>yes'`);
      await page.evaluate(`byId('restart').click()`);
      await say('again');
    },
    1,
  );
  assert.deepEqual(sent.slice(2), [[`user: ${name}`, 'assistant: <b>yes', 'user: slow'], ['user: again']]);
});

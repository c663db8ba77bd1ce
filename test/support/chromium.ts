// Opens a page in headless Chromium, to capture its logs and requests and evaluate scripts. Without Chromium, tests are
// skipped with a warning.

import { accessSync, constants } from 'node:fs';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { type Page as BrowserPage, chromium, type Request } from 'playwright-core';

const programs = ['chromium', 'chromium-browser', 'google-chrome'] as const;
const loadMillisecondsMax = 60_000;

/** Path of the browser; a test skips without one. */
export function chromiumFile(): string | null {
  const folders = (process.env.PATH ?? '').split(path.delimiter);
  const found = folders.flatMap((folder) => programs.map((name) => path.join(folder, name))).find(isProgram);
  if (!found) console.error(`\nNOT TESTED in a browser: no ${programs.join(', ')} on PATH\n`);
  return found ?? null;
}

function isProgram(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

export interface Page {
  /** Logged errors and warnings, exceptions, and policy violations. */
  readonly complaints: readonly string[];
  /** Requested URLs, excluding the page itself, data: URLs and requests blocked by its policy. */
  requests(): readonly string[];
  /** Sets the viewport size in CSS pixels, and the emulated media. */
  show(view: View): Promise<void>;
  /** Evaluates an expression to JSON, as a user gesture so that it can play a video. */
  evaluate<T>(expression: string): Promise<T>;
  /** Drops files or folders on the page, as from a file manager. */
  drop(paths: readonly string[]): Promise<void>;
  /** Chooses files in the page's file input. */
  choose(paths: readonly string[]): Promise<void>;
  /** Waits until an expression is true. */
  until(expression: string): Promise<void>;
  /** PNG of the whole page. */
  picture(): Promise<Uint8Array>;
}

export interface View {
  readonly width: number;
  readonly height: number;
  readonly scheme?: 'light' | 'dark';
  readonly media?: 'screen' | 'print';
}

/** Opens a file or an HTTP URL, passes the loaded page to `work`, and always closes the browser. */
export async function withPage<T>(program: string, location: string, work: (page: Page) => Promise<T>): Promise<T> {
  const url = location.startsWith('http://') ? location : pathToFileURL(location).href;
  const browser = await chromium.launch({ executablePath: program, args: ['--disable-gpu', '--disable-quic'] });
  try {
    return await work(await openPage(await browser.newPage({ viewport: null }), url));
  } finally {
    await browser.close();
  }
}

async function openPage(page: BrowserPage, url: string): Promise<Page> {
  const complaints: string[] = [];
  const requests: Request[] = [];
  page.on('console', (message) => complaints.push(`${message.type()}: ${message.text()}`));
  page.on('pageerror', (error) => complaints.push(String(error)));
  page.on('request', (request) => requests.push(request));
  await page.goto(url, { timeout: loadMillisecondsMax });
  const devTools = await page.context().newCDPSession(page);
  const isSent = (request: Request): boolean => request.url() !== url && request.failure()?.errorText !== 'csp';
  return {
    complaints,
    requests: () => requests.filter(isSent).map((request) => request.url()),
    async show({ width, height, scheme = 'light', media = 'screen' }) {
      // Playwright cannot switch an open page to a phone's layout, which honors the page's viewport tag.
      await devTools.send('Emulation.setDeviceMetricsOverride', {
        width,
        height,
        deviceScaleFactor: 1,
        mobile: width < 600,
      });
      await page.emulateMedia({ media, colorScheme: scheme });
    },
    evaluate: (expression) => page.evaluate(expression),
    async drop(paths) {
      const data = { items: [], files: [...paths], dragOperationsMask: 1 };
      for (const type of ['dragEnter', 'dragOver', 'drop'] as const)
        await devTools.send('Input.dispatchDragEvent', { type, x: 20, y: 20, data });
    },
    choose: (paths) => page.setInputFiles('input[type=file]', [...paths]),
    async until(expression) {
      // waitForFunction() would need `eval`, which the pages' policies forbid.
      const deadline = performance.now() + loadMillisecondsMax;
      while (!(await page.evaluate(expression))) {
        if (performance.now() > deadline) throw new Error(`${expression} is false on: ${await page.innerText('body')}`);
        await delay(20);
      }
    },
    picture: () => page.screenshot({ fullPage: true }),
  };
}

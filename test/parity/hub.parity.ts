// Models of the Hugging Face hub have the logits that timm and transformers give for the same pixels. hub.golden.json
// is what test/parity/hub.check.ts recorded from them.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, it } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import {
  emojiFiles,
  type HubClassifier,
  hubModels,
  imageCount,
  logitsOf,
  openHubClassifier,
  pixelsOf,
} from '../support/hub-logits.ts';
import { skipWithoutTensorflow } from '../support/tensorflow.ts';

const tolerance = 1e-3;

interface Recorded {
  readonly commit: string;
  /** Sampling stride of `logits`. */
  readonly step: number;
  /** One row per image. */
  readonly logits: readonly (readonly number[])[];
}

const golden = JSON.parse(await readFile(path.join(import.meta.dirname, 'hub.golden.json'), 'utf8')) as Readonly<
  Record<string, Recorded>
>;
const skip = await skipWithoutTensorflow();

describe('a Hub model', { skip }, () => {
  for (const name of hubModels) {
    it(`matches the original implementation's logits: ${name}`, async (context) => {
      const { commit, step, logits } = golden[name] as Recorded;
      const classifier = await openOrSkip(name, commit);
      if (typeof classifier === 'string') return context.skip(classifier);
      const found = logitsOf(classifier, await pixelsOf(await emojiFiles(), classifier));
      assert.equal(found.length, imageCount);
      for (const [i, row] of found.entries()) {
        const recorded = row.filter((_, place) => place % step === 0);
        const apart = Math.max(...recorded.map((value, j) => Math.abs(value - (logits[i]?.[j] ?? Number.NaN))));
        assert.ok(apart <= tolerance, `picture ${i}: ${apart} apart; expected at most ${tolerance}`);
      }
    });
  }
});

/**
 * A string is the reason to skip (offline). A mirror may have only the latest commit, which gives the recorded logits
 * as long as its weights are unchanged.
 */
async function openOrSkip(name: string, commit: string): Promise<HubClassifier | string> {
  try {
    return await openHubClassifier(`${name}@${commit}`).catch((thrown) => {
      if (!isNotFound(thrown)) throw thrown;
      return openHubClassifier(name);
    });
  } catch (thrown) {
    if (process.env.CI || !isNotFound(thrown)) throw thrown;
    console.error(`\nNOT TESTED with the hub: ${thrown.message}\n`);
    return thrown.message;
  }
}

function isNotFound(thrown: unknown): thrown is ThawError {
  return thrown instanceof ThawError && thrown.code === 'SourceNotFound';
}

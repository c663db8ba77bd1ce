// `example:rated-sentences`: sentences from product reviews, each with a sentiment score from -4 (very negative) to 4.
// A score is the mean of 20 people's ratings. The sentences are part of the data on which Hutto and Gilbert evaluated
// VADER, from the PyPI package vaderSentiment.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { DownloadListener } from '@thaw/fetching/download-listener.ts';
import { unpack, withPackage } from '@thaw/fetching/packages/fetch-package.ts';
import { ratedSentencesPackage } from '@thaw/fetching/packages/package-pins.ts';
import { exampleTable } from './example-table.ts';

const charactersMax = 120;
const archive = 'hutto_ICWSM_2014';

/** Generates the example and returns the path of its JSONL file. Throws SourceNotFound if the download fails. */
export async function exampleRatedSentences(cacheDirectory: string, fetching?: DownloadListener): Promise<string> {
  return exampleTable('rated-sentences-v1/sentences.jsonl', cacheDirectory, () =>
    withPackage(ratedSentencesPackage, { what: 'example:rated-sentences', fetching }, async (unpacked) => {
      const resources = path.join(unpacked, 'vaderSentiment-0.5', 'additional_resources');
      await unpack(path.join(resources, `${archive}.tar.gz`), resources, 'gztar');
      const listed = await readFile(path.join(resources, archive, 'amazonReviewSnippets_GroundTruth.txt'), 'utf8');
      return readRatings(listed);
    }),
  );
}

/**
 * Returns the sentences of every second review, except long sentences and duplicates. Each input line has three
 * tab-separated fields: `REVIEW_SENTENCE`, the mean rating and the text.
 */
function readRatings(listed: string): object[] {
  const texts = new Set<string>();
  return listed.split(/\r?\n/).flatMap((line) => {
    const [id = '', rating = '', text = ''] = line.split('\t');
    const [review = ''] = id.split('_');
    if (text === '' || text.length > charactersMax || texts.has(text) || Number(review) % 2 === 0) return [];
    texts.add(text);
    return [{ id, text, label: Number(rating), group: review }];
  });
}

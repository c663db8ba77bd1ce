// The CPU time of the frozen pass over a whole text dataset with an empty cache, versus transformers with length-sorted
// batches. Both sides use one thread and the same truncation, and neither loading the model nor tokenization is
// measured. Thaw's time includes compiling its programs, reading the sequences and writing the features to disk.

import path from 'node:path';
import { splitNames } from '@thaw/common/data/manifest.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { TextSettings } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import { visionPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';
import { openFeatures } from '../harness/job-features.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { type DatasetSource, fetchDataset, largerDatasets } from '../quality/datasets.ts';

export interface FrozenPassResult {
  readonly title: string;
  readonly peer: string;
  readonly texts: number;
  readonly meanTokens: number;
  readonly thawSeconds: number;
  readonly peerSeconds: number;
}

interface PeerPass {
  readonly seconds: number;
  readonly meanTokens: number;
  readonly version: string;
}

const model = 'sentence-transformers/all-MiniLM-L6-v2';

const cases: Readonly<Record<string, DatasetSource & { readonly title: string }>> = {
  banking: largerDatasets.banking,
  reviews: {
    name: 'reviews',
    title: 'IMDb reviews (Maas et al.)',
    repository: 'PVidyadhar/Detection-of-Fraud-apps-using-Sentiment-Analysis',
    commit: '81406d56e9c006de30f9d50737fd66177a4a1434',
    paths: ['aclImdb/test/pos', 'aclImdb/test/neg'],
    data: 'data.csv',
  },
};

export async function benchFrozenPass(options: BenchmarkOptions, print: Print): Promise<FrozenPassResult[]> {
  const python = await requirePython(visionPython());
  const results: FrozenPassResult[] = [];
  for (const [, dataset] of namedCases(cases, options.datasets)) {
    const data = path.join(await fetchDataset(dataset, python), dataset.data);
    await inFolder(async (folder) => {
      const { tokens, ...thaw } = await thawPass(data, folder);
      const peer = await runPeer<PeerPass>(python, 'text/frozen_pass.py', folder, { model, data, tokens });
      const { seconds: peerSeconds, meanTokens, version } = peer;
      results.push({ title: dataset.title, peer: version, meanTokens, ...thaw, peerSeconds });
      print(JSON.stringify(results.at(-1)));
    });
  }
  return results;
}

async function thawPass(data: string, folder: string) {
  const cacheDirectory = await ownCache(path.join(folder, 'cache'));
  const spec = { task: 'textClassification', model: `hf:${model}`, data, trainers: { threads: 1, gpus: 0 } };
  const prepared = await prepareJob({
    jobText: JSON.stringify(spec),
    fileName: 'job.yaml',
    baseDir: folder,
    cacheDirectory,
  });
  const { job, manifest } = prepared;
  const refs = splitNames.flatMap((set) => Array.from(manifest.sets[set].ids, (_, index) => ({ set, index, view: 0 })));
  const { source } = await openFeatures(prepared, cacheDirectory);
  const before = process.cpuUsage();
  await source.fill(refs);
  const { user, system } = process.cpuUsage(before);
  const { tokens } = job.model.preprocessing as TextSettings;
  return { tokens, texts: refs.length, thawSeconds: (user + system) / 1e6 };
}

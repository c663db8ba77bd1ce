// The accuracy of linear probes that are trained on compact copies and tested on originals, versus probes that see only
// originals. Thaw decodes the clips, and PyTorch computes their features.

import { appendFile, readdir } from 'node:fs/promises';
import path from 'node:path';
import { defaultAugmentation } from '@thaw/job/rules/video-recipe.ts';
import { videoOfClip } from '@thaw/tasks/modalities/clips/clips.ts';
import { openClipReader } from '@thaw/tasks/modalities/clips/open-reader.ts';
import type { ClipSettings } from '@thaw/tasks/modalities/clips/settings.ts';
import type { SampleCopies } from '@thaw/tasks/modalities/modality.ts';
import { videoPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, type Print, UsageError } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';

export interface CopyAccuracyResult extends Record<'originals' | 'copies', number> {
  readonly dataset: string;
  readonly clips: number;
}

const [frames, size] = [8, 112];
const sampling = { frames, sampling: 'dense', segments: 1, framesPerSecond: 4 } as const;
const settings = { ...sampling, height: size, width: size, resize: 'squash' } as ClipSettings;

export async function benchCopyAccuracy({ datasets }: BenchmarkOptions, print: Print): Promise<CopyAccuracyResult[]> {
  if (!datasets) throw new UsageError('--datasets is required');
  const python = await requirePython(videoPython());
  const results: CopyAccuracyResult[] = [];
  for (const root of datasets) {
    const files = (await readdir(root, { recursive: true })).filter((file) => path.extname(file) !== '').sort();
    const labels = files.map((file) => path.basename(path.dirname(file)));
    const groups = files.map((file) => videoOfClip(file) ?? file);
    const scores = await inFolder(async (folder) => {
      for (const file of files) await appendClips(path.resolve(root, file), folder);
      const options = { folder, labels, groups, frames, size };
      return runPeer<Omit<CopyAccuracyResult, 'dataset' | 'clips'>>(python, 'video/copy_accuracy.py', folder, options);
    });
    results.push({ dataset: path.basename(root), clips: files.length, ...scores });
    print(JSON.stringify(results.at(-1)));
  }
  return results;
}

async function appendClips(bytes: string, folder: string): Promise<void> {
  const reader = openClipReader({ settings, augment: defaultAugmentation });
  const copies = reader.copies as SampleCopies;
  const clips = {
    originals: reader.read({ bytes }, null),
    copies: copies.make({ bytes }).then((copy) => copies.read(copy, null)),
  };
  await Promise.all(Object.entries(clips).map(async ([name, clip]) => appendFile(path.join(folder, name), await clip)));
}

// The pretrained models and datasets of the fixtures. An input is generated once and then only read from its archive,
// because the stored runs have its digest.

import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { writeClipModelOfWidth } from '../support/fixtures/clip-models.ts';
import { writeVideo } from '../support/fixtures/small-video.ts';
import { writeImages } from '../support/fixtures/tiny-images.ts';
import { writeTinyModel } from '../support/fixtures/tiny-model.ts';
import { writeTinyEncoder } from '../support/fixtures/tiny-pairs.ts';
import { writeTinyChat, writeTinyQuestions, writeTinyTexts } from '../support/fixtures/tiny-texts.ts';
import { hasArchive, inputsArchive, tarOf, unpackArchive, writeArchive } from './archive.ts';

/** Each function writes at least the file or folder of its name into an empty folder. */
const writers: Readonly<Record<string, (folder: string) => Promise<unknown>>> = {
  cnn: (folder) => writeTinyModel(path.join(folder, 'cnn')),
  bert: (folder) => writeTinyEncoder(folder, 'bert'),
  llama: writeTinyChat,
  vjepa: (folder) => writeClipModelOfWidth(path.join(folder, 'vjepa'), 8),
  images: (folder) => writeImages(path.join(folder, 'images'), { perClass: 30, size: 12 }),
  'previous-images': (folder) =>
    writeImages(path.join(folder, 'previous-images'), { classes: [...'01234'], perClass: 2, size: 12, seed: 2 }),
  texts: writeTinyTexts,
  'questions.jsonl': writeTinyQuestions,
  'chat.jsonl': writeTinyChat,
  videos: (folder) => writeFades(path.join(folder, 'videos')),
};

/** Puts all inputs into the folder, and adds those to the archive that it lacks. */
export async function provideInputs(folder: string): Promise<void> {
  if (hasArchive(inputsArchive)) unpackArchive(inputsArchive, folder);
  const missing = Object.entries(writers).filter(([name]) => !existsSync(path.join(folder, name)));
  for (const [name, write] of missing) {
    const scratch = await mkdtemp(path.join(folder, 'input-'));
    await write(scratch);
    await rename(path.join(scratch, name), path.join(folder, name));
    await rm(scratch, { recursive: true });
  }
  if (missing.length > 0) writeArchive(inputsArchive, tarOf(folder, Object.keys(writers)));
}

/** Wide videos of stripes that get lighter or darker, so that the sampling and the crop both affect a prediction. */
async function writeFades(folder: string): Promise<void> {
  for (const [name, slope] of Object.entries({ darker: -20, lighter: 20 })) {
    await mkdir(path.join(folder, name), { recursive: true });
    for (let index = 0; index < 40; index++) {
      const stream = keyedStream(1, 'probe', name, index);
      const [level, period] = [100 + stream.below(50), 4 + 8 * stream.uniform()];
      const filter = `geq=lum='${level}+${slope}*(T-2)+30*sin(X/${period})':cb=128:cr=128`;
      const encoder = ['-c:v', 'libx264', '-crf', '35'];
      const video = { name: `${index}.mp4`, size: '32x18', rate: '4', seconds: 4, filter, encoder };
      await writeVideo(path.join(folder, name), video);
    }
  }
}

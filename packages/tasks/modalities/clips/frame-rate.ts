// Folders of frames have no frame rate. Uniform sampling of a whole folder needs none, and everything else is refused,
// because a model would see the motion in folders and in videos at different speeds.

import { frameFolderRate } from '@thaw/common/data/frames/frame-video.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';

interface FolderUse {
  /** The folder or the job field, for the message. */
  readonly location: string;
  /** The model's preprocessing settings. */
  readonly preprocessing: object;
  readonly hasTimeRanges: boolean;
}

/** Throws DataInvalid if reading a folder of frames would need its frame rate. */
export function rejectAssumedRate({ location, preprocessing, hasTimeRanges }: FolderUse): void {
  const rate = 'framesPerSecond' in preprocessing ? preprocessing.framesPerSecond : undefined;
  if (rate === undefined && !hasTimeRanges) return;
  const hasTimes = hasTimeRanges || 'windows' in preprocessing;
  const need = hasTimes ? 'times in seconds need one' : `the model samples at ${rate} fps`;
  const found = `folders of frames have no frame rate, but ${need}, and assuming ${frameFolderRate} fps could give the wrong speed`;
  const encode = 'encode each folder at its real rate, as with `ffmpeg -framerate RATE -i img_%05d.jpg clip.mp4`';
  const other = hasTimes ? '' : ', or use a model with model.input.sampling: uniform and no framesPerSecond';
  throw new ThawError('DataInvalid', `${location}: ${found}; ${encode}${other}`);
}

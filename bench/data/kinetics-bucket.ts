// A child process that serves both layouts of kinetics-clips.ts from a simulated bucket, so that the server does not
// block the measured process. It sends the bucket's variables, and answers each message with the number of downloads.

import { startSimulatedBucket } from '../../test/support/s3/simulated-bucket.ts';
import { kineticsClips, tablePath } from './kinetics-clips.ts';

const { paths, table } = kineticsClips(Number(process.argv[2]));
const bucket = await startSimulatedBucket({
  clips: paths.length,
  classes: 1,
  keyOf: (clip) => paths[clip] as string,
  videos: [Buffer.alloc(0)],
  clipBytes: 64,
  latencyMilliseconds: 60,
});
await fetch(`${bucket.env.AWS_ENDPOINT_URL}/data/${tablePath}`, { method: 'PUT', body: table });
process.on('message', () => process.send?.(bucket.counts.downloads));
process.on('disconnect', bucket.close);
process.send?.(bucket.env);

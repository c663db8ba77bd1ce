// Wakes a job that is waiting for its files. A waiting coordinator polls the hub infrequently (older versions up to
// five minutes apart), so after an upload this deletes its pod. The replacement starts immediately.

import { conditionOf } from '@thaw/common/cluster/fine-tune-job.ts';
import { labels } from '@thaw/common/cluster/names.ts';
import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { type ObjectRef, readJob } from './cluster-job.ts';

const notUploaded: ErrorCode = 'NotUploaded';

/** Returns whether a waiting job was woken. Without permission to delete pods, the job starts at its next poll. */
export async function wakeJob(named: ObjectRef): Promise<boolean> {
  try {
    const job = await readJob(named);
    if (!job || conditionOf(job, 'Running')?.reason !== notUploaded) return false;
    const selector = `--selector=${labels.uid}=${job.metadata.uid},${labels.role}=coordinator`;
    await named.kubectl.run(['delete', 'pods', selector, '--wait=false']);
    return true;
  } catch {
    return false;
  }
}

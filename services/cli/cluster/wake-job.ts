// Starts a job that waits for its files. One that waits for a hub asks it only now and then, and coordinators of
// earlier versions up to five minutes apart. A command that has just brought the files ends that wait: it
// deletes the coordinator's pod, and the next one begins at once.

import { conditionOf } from '@thaw/common/cluster/fine-tune-job.ts';
import { labels } from '@thaw/common/cluster/names.ts';
import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { type Named, readJob } from './cluster-job.ts';

const notUploaded: ErrorCode = 'NotUploaded';

/** Returns whether there was such a job, so that it begins. Without the right for that it begins a little later. */
export async function wakeJob(named: Named): Promise<boolean> {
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

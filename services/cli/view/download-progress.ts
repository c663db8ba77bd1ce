// Prints a line for each download, even without a terminal, because a download may take minutes.

import type { DownloadListener } from '@thaw/fetching/download-listener.ts';
import type { World } from '../world.ts';
import { writeText } from './write-text.ts';

export function downloadReporter({ stderr }: Pick<World, 'stderr'>): DownloadListener {
  return (what) => void writeText(stderr, `downloading ${what}\n`);
}

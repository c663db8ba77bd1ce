// The command `thaw certs FOLDER`, which makes certificates for mutual TLS between the processes of a job. It makes
// what the folder lacks, and says which files each machine needs.

import path from 'node:path';
import { certificateFiles } from '@thaw/common/certificates/read-certificates.ts';
import { roles } from '@thaw/common/certificates/role.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { Command, InvalidArgumentError } from 'commander';
import { wholeNumber } from '../arguments/options.ts';
import { shownPath, typedPath } from '../arguments/paths.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';

interface CertsOptions {
  readonly job?: string;
  readonly days: number;
  readonly renew: boolean;
  readonly json: boolean;
}

const daysDefault = 365;

export function certsCommand(world: World): Command {
  return new Command('certs')
    .description('make certificates for the processes of jobs: an authority, and one for each role')
    .argument('<folder>', 'where they are put; what is there stays')
    .option('--job <uid>', 'bound to this job: of no use for another', jobUid)
    .option('--days <n>', 'how long the certificates of the roles are valid', wholeNumber, daysDefault)
    .option('--renew', 'new ones for the roles, by the authority that is there', false)
    .option('--json', 'as JSON', false)
    .action((folder: string, options: CertsOptions) => certs(world, folder, options));
}

async function certs(world: World, folder: string, options: CertsOptions): Promise<void> {
  const { job = null, days, renew, json } = options;
  // Only this command loads the code that makes certificates, so that others start without it.
  const { writeCertificates } = await import('../certificates/write-certificates.ts');
  const place = path.resolve(world.cwd, folder);
  const now = new Date(systemClock.wall());
  const { made, kept } = await writeCertificates(place, { job, days, renew, now });
  if (json) {
    writeText(world.stdout, `${JSON.stringify({ folder: place, made, kept }, null, 2)}\n`);
    return;
  }
  const needed = roles.map((role) => {
    const { ca, cert, key } = certificateFiles('', role);
    return `${role.padEnd(12)}${[ca, cert, key].join(', ')}`;
  });
  const shown = shownPath(world, place);
  const lines = [
    ...(made.length > 0 ? [`made in ${shown}: ${made.join(', ')}`] : []),
    ...(kept.length > 0 ? [`left as they are: ${kept.join(', ')}`] : []),
    '',
    'a process needs these files of the folder:',
    ...needed,
    '',
    `${certificateFiles('', 'ca').key} signs further ones: keep it here, and give it to nobody`,
    `next: ${world.command} run JOB --certs ${typedPath(world, place)}`,
  ];
  writeText(world.stdout, `${lines.join('\n')}\n`);
}

function jobUid(text: string): string {
  if (/^[A-Za-z0-9_-]+$/.test(text)) return text;
  throw new InvalidArgumentError(`found "${text}"; expected the uid of a job: letters, digits, _ and -`);
}

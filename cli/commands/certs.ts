// The command `thaw certs FOLDER`, which creates certificates for mutual TLS between the processes of a job. It creates
// only the missing files, and lists the files that each role needs.

import path from 'node:path';
import { certificateFiles } from '@thaw/common/certificates/read-certificates.ts';
import { roles } from '@thaw/common/certificates/role.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { positiveInteger } from '@thaw/terminal/command/options.ts';
import { shownPath, typedPath } from '@thaw/terminal/command/paths.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command, InvalidArgumentError } from 'commander';

interface CertsOptions {
  readonly job?: string;
  readonly days: number;
  readonly renew: boolean;
  readonly json: boolean;
}

const daysDefault = 365;

export function certsCommand(world: World): Command {
  return new Command('certs')
    .description('create a CA and mutual TLS certificates for the coordinator, trainers, operator and broker')
    .argument('<folder>', 'destination folder; existing files are kept')
    .option('--job <uid>', 'make the certificates valid for this job only', jobUid)
    .option('--days <n>', 'validity period of the role certificates', positiveInteger, daysDefault)
    .option('--renew', 'reissue the role certificates with the existing CA', false)
    .option('--json', 'print JSON', false)
    .action((folder: string, options: CertsOptions) => certs(world, folder, options));
}

async function certs(world: World, folder: string, options: CertsOptions): Promise<void> {
  const { job = null, days, renew, json } = options;
  // Imported lazily, so that other commands start faster.
  const { writeCertificates } = await import('../certificates/write-certificates.ts');
  const location = path.resolve(world.cwd, folder);
  const now = new Date(systemClock.wall());
  const { made, kept } = await writeCertificates(location, { job, days, renew, now });
  if (json) {
    writeText(world.stdout, `${JSON.stringify({ folder: location, made, kept }, null, 2)}\n`);
    return;
  }
  const needed = roles.map((role) => {
    const { ca, cert, key } = certificateFiles('', role);
    return `${role.padEnd(12)}${[ca, cert, key].join(', ')}`;
  });
  const shown = shownPath(world, location);
  const lines = [
    ...(made.length > 0 ? [`created in ${shown}: ${made.join(', ')}`] : []),
    ...(kept.length > 0 ? [`unchanged: ${kept.join(', ')}`] : []),
    '',
    'files that each role needs:',
    ...needed,
    '',
    `${certificateFiles('', 'ca').key} signs new certificates: keep it here and do not share it`,
    `next: ${world.command} run JOB --certs ${typedPath(world, location)}`,
  ];
  writeText(world.stdout, `${lines.join('\n')}\n`);
}

function jobUid(text: string): string {
  if (/^[A-Za-z0-9_-]+$/.test(text)) return text;
  throw new InvalidArgumentError(`found "${text}"; expected a job UID: letters, digits, _ and -`);
}

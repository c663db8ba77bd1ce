// Decides whether to query the EC2 instance metadata service for credentials. Outside EC2, the request would only time
// out after a second or more.

import { readFile } from 'node:fs/promises';
import path from 'node:path';

/** Folder where the firmware describes the machine. */
const firmwareFolder = '/sys/class/dmi/id';

/**
 * Files whose content shows an EC2 instance. Nitro instances have the first two; those on Xen have only a version such
 * as `4.11.amazon`.
 */
const ec2Markers: readonly (readonly [file: string, sign: RegExp])[] = [
  ['sys_vendor', /^Amazon EC2/],
  ['board_asset_tag', /^i-[0-9a-f]{8,}$/],
  ['chassis_asset_tag', /^Amazon EC2/],
  ['bios_version', /amazon/i],
];

/** A closed port. The AWS SDK is pointed here, which overrides any profile. */
const closedEndpoint = 'http://127.0.0.1:1';

/** Disables the AWS SDK's metadata requests outside EC2, by modifying `variables`, the environment that it reads. */
export async function limitInstanceRole(variables: NodeJS.ProcessEnv, firmware = firmwareFolder): Promise<void> {
  if (await mayQueryMetadata(variables, firmware)) return;
  variables.AWS_EC2_METADATA_DISABLED = 'true';
  variables.AWS_EC2_METADATA_SERVICE_ENDPOINT = closedEndpoint;
}

export async function mayQueryMetadata(variables: NodeJS.ProcessEnv, firmware: string): Promise<boolean> {
  const { AWS_EC2_METADATA_DISABLED: disabled = 'false', AWS_EC2_METADATA_SERVICE_ENDPOINT: endpoint } = variables;
  if (disabled !== '' && disabled.toLowerCase() !== 'false') return false;
  if (endpoint) return true;
  const found = await Promise.all(
    ec2Markers.map(async ([file, pattern]) => {
      // The kernel ends each of these files with a line break.
      const content = await readFile(path.join(firmware, file), 'utf8').catch(() => '');
      return pattern.test(content.trim());
    }),
  );
  return found.includes(true);
}

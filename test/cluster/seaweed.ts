// A real S3 server that the test cluster's pods can reach. Requires SeaweedFS's `weed` on PATH; conda-forge has it.

import { spawn } from 'node:child_process';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { AwsClient } from 'aws4fetch';
import { until } from './kubectl.ts';

/** The host's address in node/settings. */
export const host = '10.99.0.1';
const keys = { accessKeyId: 'thaw', secretAccessKey: 'secret-of-the-test' };

/** Serves a copy of the folder `source` in s3://videos, below `prefix`. The server keeps its data in `folder`. */
export async function startSeaweed(folder: string, source: string, prefix = 'clips/') {
  const [config, endpoint] = [path.join(folder, 's3.json'), `http://${host}:8333`];
  const credentials = [{ accessKey: keys.accessKeyId, secretKey: keys.secretAccessKey }];
  await writeFile(config, JSON.stringify({ identities: [{ name: 'thaw', credentials, actions: ['Admin'] }] }));
  const flags = [
    `-dir=${folder}`,
    '-ip=127.0.0.1',
    '-master.telemetry=false',
    '-master.volumeSizeLimitMB=256',
    '-volume.max=32',
  ];
  const server = spawn('weed', ['server', ...flags, '-s3', `-s3.ip.bind=${host}`, `-s3.config=${config}`], {
    stdio: 'ignore',
  });
  server.unref();
  process.once('exit', () => server.kill('SIGKILL'));
  const client = new AwsClient({ ...keys, service: 's3', region: 'us-east-1' });
  const put = async (key: string, body: Buffer | null): Promise<true> => {
    const response = await client.fetch(`${endpoint}/videos${key}`, { method: 'PUT', body });
    if (!response.ok) throw new Error(`uploading videos${key}: ${await response.text()}`);
    return true;
  };
  await until('the S3 server', 180, () => put('', null).catch(() => undefined));
  for (const entry of await readdir(source, { recursive: true, withFileTypes: true })) {
    const file = path.join(entry.parentPath, entry.name);
    if (entry.isFile()) await put(`/${prefix}${path.relative(source, file)}`, await readFile(file));
  }
  return {
    AWS_ENDPOINT_URL: endpoint,
    AWS_REGION: 'us-east-1',
    AWS_ACCESS_KEY_ID: keys.accessKeyId,
    AWS_SECRET_ACCESS_KEY: keys.secretAccessKey,
  };
}

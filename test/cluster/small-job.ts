// The digits example as a cluster job. It trains for a minute or two without early stopping, which leaves time to
// disrupt it.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { parse } from 'yaml';
import { repositoryRoot } from '../../packages/setup/locations.mjs';

interface Job {
  readonly metadata: { readonly name: string };
  readonly spec: Readonly<Record<string, unknown>>;
}

export async function smallJob(
  name: string,
  changes: Readonly<Record<string, unknown>> = {},
  resources = {},
): Promise<Job> {
  const digits = parse(await readFile(path.join(repositoryRoot, 'examples', 'digits.yaml'), 'utf8')) as Job;
  const stages = [
    { name: 'head', trainable: ['head/**'], epochs: 3 },
    { name: 'last-block', trainable: ['head/**', 'last(1)'], epochs: 6, learningRate: 2e-3 },
  ];
  // Several jobs share the node's few CPUs.
  const requests = { cpu: '100m', memory: '512Mi', 'ephemeral-storage': '200Mi' };
  const trainers = { ...(digits.spec.trainers as object), resources: { requests, ...resources } };
  const train = { ...(digits.spec.train as object), schedule: { stages } };
  return { ...digits, metadata: { name }, spec: { ...digits.spec, train, trainers, ...changes } };
}

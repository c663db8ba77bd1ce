import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Command } from 'commander';
import { addClusterOptions } from './cluster-options.ts';

function parse(...args: readonly string[]): void {
  const command = new Command()
    .option('--pull-secret <name>')
    .exitOverride()
    .configureOutput({ writeErr: () => undefined });
  addClusterOptions(
    command.action(() => undefined),
    { clusterOnly: ['pull-secret'] },
  ).parse(args, { from: 'user' });
}

for (const option of ['--namespace', '--context', '--pull-secret']) {
  test(`${option} requires --kube`, () => {
    assert.doesNotThrow(() => parse(option, 'a', '--kube'));
    assert.throws(() => parse(option, 'a'), { message: new RegExp(`^error: ${option} requires --kube`) });
  });
}

// Options for commands that can target a cluster. With --kube, the job is a FineTuneJob identified by name or job file.

import type { Command } from 'commander';
import type { ClusterTarget } from './kubectl.ts';

export interface ClusterOptions extends ClusterTarget {
  readonly kube: boolean;
}

/** Long names of the options that apply only locally or only on a cluster. */
export interface OptionScopes {
  readonly localOnly?: readonly string[];
  readonly clusterOnly?: readonly string[];
  /** Overrides the help text of --kube. */
  readonly kube?: string;
}

export function addClusterOptions(command: Command, scopes: OptionScopes = {}): Command {
  const { kube = 'use the Kubernetes cluster of the kubectl context' } = scopes;
  return addClusterTargetOptions(command.option('--kube', kube, false)).hook('preAction', (_program, action) => {
    const conflict = optionConflict(action, scopes);
    if (conflict !== null) action.error(`error: ${conflict}`);
  });
}

/** Adds --namespace and --context, for commands that always target a cluster. */
export function addClusterTargetOptions(command: Command): Command {
  return command
    .option('-n, --namespace <name>', "namespace on the cluster (default: the context's)")
    .option('--context <name>', 'kubectl context (default: the current context)');
}

function optionConflict(command: Command, { localOnly = [], clusterOnly = [] }: OptionScopes): string | null {
  const isGiven = (name: string): boolean => command.getOptionValueSource(camelCase(name)) === 'cli';
  if (!isGiven('kube')) {
    const clusterOption = ['namespace', 'context', ...clusterOnly].find(isGiven);
    return clusterOption === undefined
      ? null
      : `--${clusterOption} requires --kube; it applies only to jobs on a cluster`;
  }
  const local = localOnly.find(isGiven);
  return local === undefined ? null : `--${local} cannot be used with --kube; it applies only to local runs`;
}

function camelCase(name: string): string {
  return name.replaceAll(/-(\w)/g, (_, letter: string) => letter.toUpperCase());
}

// Options for commands that can target a cluster. With --kube, the job is a FineTuneJob identified by name or job file.

import type { Command } from 'commander';
import type { ClusterPlace } from './kubectl.ts';

export interface ClusterOptions extends ClusterPlace {
  readonly kube: boolean;
}

/** Long names of the options that apply only locally or only on a cluster. */
export interface OwnOptions {
  readonly onlyHere?: readonly string[];
  readonly onlyThere?: readonly string[];
  /** Overrides the help text of --kube. */
  readonly kube?: string;
}

export function addClusterOptions(command: Command, own: OwnOptions = {}): Command {
  const { kube = 'use the Kubernetes cluster of the kubectl context' } = own;
  return addPlaceOptions(command.option('--kube', kube, false)).hook('preAction', (_program, action) => {
    const wrong = misunderstood(action, own);
    if (wrong !== null) action.error(`error: ${wrong}`);
  });
}

/** Adds --namespace and --context, for commands that always target a cluster. */
export function addPlaceOptions(command: Command): Command {
  return command
    .option('-n, --namespace <name>', "namespace on the cluster (default: the context's)")
    .option('--context <name>', 'kubectl context (default: the current context)');
}

function misunderstood(command: Command, { onlyHere = [], onlyThere = [] }: OwnOptions): string | null {
  const isGiven = (name: string): boolean => command.getOptionValueSource(camelCase(name)) === 'cli';
  if (!isGiven('kube')) {
    const alone = ['namespace', 'context', ...onlyThere].find(isGiven);
    return alone === undefined ? null : `--${alone} requires --kube; it applies only to jobs on a cluster`;
  }
  const local = onlyHere.find(isGiven);
  return local === undefined ? null : `--${local} cannot be used with --kube; it applies only to local runs`;
}

function camelCase(name: string): string {
  return name.replaceAll(/-(\w)/g, (_, letter: string) => letter.toUpperCase());
}

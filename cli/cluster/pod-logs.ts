// Reads timestamped pod logs of a job or sweep through `kubectl logs`. Pods may appear, exit and restart while they are
// followed.

import { createInterface } from 'node:readline';
import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import { labels } from '@thaw/cluster/names.ts';
import { containerOf } from '@thaw/operator/core/pod-facts.ts';
import type { Pod } from '@thaw/operator/objects/kubernetes.ts';
import { matchesProcess, type TimedLine } from '../logs/log-files.ts';
import { readLogLine } from '../logs/log-line.ts';
import { type ClusterObject, isSweep } from './cluster-job.ts';
import { type Kubectl, listObjects } from './kubectl.ts';

export interface LoggedPod {
  readonly pod: string;
  readonly container: string;
  /** Process name that prefixes the pod's lines: coordinator, nats-server, trainer-x8z2q. */
  readonly process: string;
  /** Whether the container has restarted and has a previous log. */
  readonly hasEarlier: boolean;
}

export async function readPods(kubectl: Kubectl, selector: string): Promise<readonly Pod[]> {
  return listObjects(kubectl, 'pods', `--selector=${selector}`);
}

/**
 * Returns the pods of a job, or of a sweep's running trials. Trial processes are prefixed with the trial number:
 * `3/trainer-x8z2q`.
 */
export async function podsOf(kubectl: Kubectl, object: ClusterObject): Promise<LoggedPod[]> {
  const { name, uid } = object.metadata;
  const trials = isSweep(object) ? activeTrials(object).map((number) => `${name}-${number}`) : null;
  if (trials?.length === 0) return [];
  const owner = trials ? `${labels.job} in (${trials.join(',')})` : `${labels.uid}=${uid}`;
  return (await readPods(kubectl, `${owner},${labels.role}`)).map((pod) => {
    const { metadata } = pod;
    const { [labels.role]: role = '', [labels.job]: job = '' } = metadata.labels ?? {};
    return {
      pod: metadata.name,
      container: role,
      process: `${trials ? `${job.slice(name.length + 1)}/` : ''}${processOf(role, metadata.name)}`,
      hasEarlier: (containerOf(pod, role)?.restartCount ?? 0) > 0,
    };
  });
}

function activeTrials({ status }: FineTuneSweep): number[] {
  const { trials = [], winner } = status ?? {};
  return trials.filter(({ number, state }) => state === 'running' || number === winner).map(({ number }) => number);
}

/** Returns a pod's process name: the same as in a local run, except that replicas keep the pod name's suffix. */
function processOf(role: string, name: string): string {
  if (role === 'broker') return 'nats-server';
  return role === 'trainer' || role === 'preprocessor' ? `${role}-${name.split('-').at(-1)}` : role;
}

/** Whether the user selected this pod by pod name, process name or trial number. */
export function isSelectedPod({ pod, process }: LoggedPod, selection: string | undefined): boolean {
  return selection === undefined || selection === pod || matchesProcess(process, selection);
}

/** Returns all log lines sorted by time. A container that has not started has none. */
export async function readPodLogs(kubectl: Kubectl, pods: readonly LoggedPod[]): Promise<TimedLine[]> {
  const texts = pods.flatMap((pod) =>
    [...(pod.hasEarlier ? [['--previous']] : []), []].map(async (flags) => {
      const text = await kubectl.run([...logsArgs(pod), ...flags]).catch(() => '');
      return text.split('\n').flatMap((line) => timedLine(line, pod) ?? []);
    }),
  );
  return byTime((await Promise.all(texts)).flat());
}

export interface FollowedPods {
  /** Starts following new and restarted pods. */
  take(pods: readonly LoggedPod[]): void;
  /** Resolves once all lines written so far have been received. */
  catchUp(pods: readonly LoggedPod[]): Promise<void>;
  /** Returns the lines received since the last call, sorted by time. */
  lines(): TimedLine[];
}

export function followPodLogs(kubectl: Kubectl): FollowedPods {
  const followed = new Set<string>();
  /** The time of each pod's last line, as kubectl writes it. */
  const newest = new Map<string, string>();
  let received: TimedLine[] = [];
  const takeLine = (text: string, one: LoggedPod): void => {
    const line = timedLine(text, one);
    const stamp = text.slice(0, text.indexOf(' '));
    if (line === null || stamp <= (newest.get(one.pod) ?? '')) return;
    newest.set(one.pod, stamp);
    received.push(line);
  };
  const unreadLogsArgs = (one: LoggedPod): string[] => {
    const since = newest.get(one.pod);
    return [...logsArgs(one), ...(since === undefined ? [] : [`--since-time=${since}`])];
  };
  const follow = async (one: LoggedPod): Promise<void> => {
    const running = kubectl.start([...unreadLogsArgs(one), '--follow']);
    createInterface({ input: running.output }).on('line', (text) => takeLine(text, one));
    await running.ended;
    followed.delete(one.pod);
  };
  return {
    take(pods) {
      for (const one of pods) {
        if (followed.has(one.pod)) continue;
        followed.add(one.pod);
        void follow(one);
      }
    },
    async catchUp(pods) {
      const texts = await Promise.all(pods.map((one) => kubectl.run(unreadLogsArgs(one)).catch(() => '')));
      for (const [i, text] of texts.entries()) {
        for (const line of text.split('\n')) takeLine(line, pods[i] as LoggedPod);
      }
    },
    lines() {
      const lines = byTime(received);
      received = [];
      return lines;
    },
  };
}

function logsArgs({ pod, container }: LoggedPod): string[] {
  return ['logs', `pod/${pod}`, `--container=${container}`, '--timestamps'];
}

/**
 * Parses a line. kubectl prefixes a timestamp, and Thaw's lines also contain their own. Returns null for lines without
 * a timestamp, such as the node's notice that a container is gone.
 */
function timedLine(text: string, { pod, process }: LoggedPod): TimedLine | null {
  const space = text.indexOf(' ');
  const loggedAt = Date.parse(text.slice(0, space));
  if (Number.isNaN(loggedAt)) return null;
  const line = readLogLine(text.slice(space + 1), process);
  const trial = process.slice(0, process.indexOf('/') + 1);
  const writer = line.process.replace(pod, process);
  return { ...line, at: line.at ?? loggedAt, process: writer.startsWith(trial) ? writer : `${trial}${writer}` };
}

function byTime(lines: readonly TimedLine[]): TimedLine[] {
  return [...lines].sort((a, b) => a.at - b.at);
}

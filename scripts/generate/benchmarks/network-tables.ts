// Tables of the benchmarks on simulated hosts.

import type { CpuResult } from '../../../bench/allreduce/allreduce-cpu.ts';
import type { LinkResult } from '../../../bench/allreduce/allreduce-links.ts';
import type { ScalingResult } from '../../../bench/allreduce/scaling.ts';

const fixed = (value: number | undefined): string => value?.toFixed(2) ?? '';
const hostCounts = (results: readonly { readonly hosts: number }[]): number[] => [
  ...new Set(results.map(({ hosts }) => hosts)),
];

function caseText({ hosts, trainersPerHost, topology, bits }: LinkResult): string {
  return [
    hosts,
    trainersPerHost > 1 && `${trainersPerHost} trainers each`,
    bits === 16 && '`int16`',
    topology === 'broker' && "through the job's broker",
  ]
    .filter(Boolean)
    .join(', ');
}

const sumText = (...seconds: readonly number[]): string =>
  `${fixed(seconds.reduce((sum, part) => sum + part))} s (${seconds.map(fixed).join(' + ')})`;

export const networkTables = {
  'allreduce-cpu': {
    header: ['hosts', 'Thaw (trainer + server)', 'floor (sender + server + receiver)', 'ratio', 'peak server memory'],
    rows: (results: readonly CpuResult[]) =>
      results.map(({ hosts, isSecured, megabytes, thaw, floor, ratio, serverPeakMebibytes }) => [
        `${hosts}, ${Math.round(megabytes)} MB, ${isSecured ? 'TLS' : 'no TLS'}`,
        sumText(thaw.trainer, thaw.server),
        sumText(floor.sender, floor.server, floor.receiver),
        fixed(ratio),
        `${Math.round(serverPeakMebibytes)} MiB`,
      ]),
  },
  'allreduce-links': {
    header: ['hosts', 'Thaw', 'Gloo', 'time relative to Gloo', 'bytes on the busiest link, relative to a ring'],
    rows: (results: readonly LinkResult[]) =>
      results.map((one) => {
        const { seconds, glooSeconds = Number.NaN, bytesToRing } = one;
        return [
          caseText(one),
          `${fixed(seconds)} s`,
          `${fixed(glooSeconds)} s`,
          fixed(seconds / glooSeconds),
          fixed(bytesToRing),
        ];
      }),
  },
  'allreduce-topologies': {
    header: ['hosts', "the job's broker", 'a server per trainer', 'a NATS cluster'],
    rows: (results: readonly LinkResult[]) =>
      hostCounts(results).map((count) => [
        String(count),
        ...results.filter(({ hosts }) => hosts === count).map((one) => `${one.cpuSecondsPerGigabyte.toFixed(1)} s`),
      ]),
  },
  scaling: {
    header: ['hosts', 'samples per second', 'with one broker (baseline)', 'bound'],
    rows: (results: readonly ScalingResult[]) =>
      hostCounts(results).map((count) => {
        const [current, baseline] = results.filter(({ hosts }) => hosts === count);
        return [
          String(count),
          fixed(current?.samplesPerSecond),
          fixed(baseline?.samplesPerSecond),
          fixed(current?.bound),
        ];
      }),
  },
};

// Prometheus metrics whose values are read through a callback at each scrape. An unknown value is omitted, so that no
// series starts with a false 0.

import { Counter, Gauge, type Registry } from 'prom-client';

export type RegisterMetric = (name: string, help: string, read: () => number | null) => void;

/** `read` may be asynchronous. The callbacks of one scrape run concurrently. */
export function callbackGauges(registry: Registry) {
  return (name: string, help: string, read: () => number | null | Promise<number | null>): void =>
    void new Gauge({
      name,
      help,
      registers: [registry],
      async collect() {
        const value = await read();
        if (value === null) this.remove();
        else this.set(value);
      },
    });
}

export interface LabeledMetric<Label extends string> {
  readonly name: string;
  readonly help: string;
  readonly labelNames: readonly Label[];
  /**
   * Reads all current values, in the order of the labels. Values of earlier reads that are not among them are dropped.
   */
  readonly read: () => Iterable<readonly [labels: Readonly<Record<Label, string>>, value: number]>;
}

export function labeledCallbackGauge<Label extends string>(
  registry: Registry,
  { read, labelNames, ...named }: LabeledMetric<Label>,
): void {
  new Gauge({
    ...named,
    labelNames: [...labelNames],
    registers: [registry],
    collect() {
      this.reset();
      for (const [labels, value] of read()) this.set(labels, value);
    },
  });
}

/** A counter with labels. `read` must never decrease. */
export function labeledCallbackCounter<Label extends string>(
  registry: Registry,
  { read, labelNames, ...named }: LabeledMetric<Label>,
): void {
  new Counter({
    ...named,
    labelNames: [...labelNames],
    registers: [registry],
    collect() {
      this.reset();
      for (const [labels, value] of read()) this.inc(labels, value);
    },
  });
}

/** Makes counters without labels. `read` must never decrease, and a counter is absent while it returns null. */
export function callbackCounters(registry: Registry): RegisterMetric {
  return (name, help, read) =>
    void new Counter({
      name,
      help,
      registers: [registry],
      collect() {
        const value = read();
        this.remove();
        if (value !== null) this.inc(value);
      },
    });
}

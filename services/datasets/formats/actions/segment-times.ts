// Parses the start and end times of action segments. Accepts a superset of the formats for clip time ranges.

import { secondsFrom } from '../tables/time-ranges.ts';

/**
 * Parses 62.5, 62,5, 1:02.5 or 0:01:02.5 as seconds; NaN for anything else. A time with one colon means minutes and
 * seconds, because hours and minutes are too coarse for actions.
 */
export function secondsIn(text: string): number {
  const plain = text.replace(/^([\d:]+),(\d+)$/, '$1.$2');
  return secondsFrom(/^\d+:[0-5]\d(\.\d+)?$/.test(plain) ? withHours(plain) : plain);
}

function withHours(text: string): string {
  const [minutes = '', seconds = ''] = text.split(':');
  const whole = Number(minutes);
  return `${Math.floor(whole / 60)}:${String(whole % 60).padStart(2, '0')}:${seconds}`;
}

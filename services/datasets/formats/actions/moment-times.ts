// Reads the times of moments as people write them. What stretches of files allow is allowed here too.

import { secondsFrom } from '../tables/stretch-times.ts';

/**
 * Seconds in a text such as 62.5, 62,5, 1:02.5 or 0:01:02.5; NaN for anything else. A time with one colon has minutes and
 * seconds: nobody marks moments by hours and minutes.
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

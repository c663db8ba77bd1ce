// Temperature scaling (Guo et al. 2017, "On calibration of modern neural networks"): all logits are divided by one
// number before the softmax, so that confidence matches accuracy. The top class never changes. The code works on log
// probabilities, which differ from logits only by a constant that softmax ignores.

/** Probabilities are clamped to this value, the smallest normal float32, before taking the logarithm. */
export const probabilityFloor = 2 ** -126;

/** Temperatures from 1/4 to 16, eight per octave. One pass over the samples sums the loss at all of them. */
export const temperatureGrid: readonly number[] = Array.from({ length: 49 }, (_, i) => 2 ** (i / 8 - 2));

/** Applies a temperature to one sample's raw probabilities, [classes]. */
export function atTemperature(probabilities: Float32Array, temperature: number): Float32Array {
  const powers = powersOf(logarithms(probabilities), temperature);
  const total = powers.reduce((sum, power) => sum + power, 0);
  return Float32Array.from(powers, (power) => power / total);
}

/** Returns one sample's negative log-likelihood at each temperature. */
export function lossesAt(probabilities: Float32Array, truth: number, temperatures: readonly number[]): number[] {
  const logs = logarithms(probabilities);
  return temperatures.map((temperature) => {
    let total = 0;
    for (let i = 0; i < logs.length; i++) total += Math.exp((logs[i] as number) / temperature);
    return Math.log(total) - (logs[truth] as number) / temperature;
  });
}

/** Returns log probabilities, shifted so that the largest is 0. */
function logarithms(probabilities: Float32Array): Float64Array {
  const logs = Float64Array.from(probabilities, (probability) => Math.log(Math.max(probability, probabilityFloor)));
  const largest = logs.reduce((most, log) => Math.max(most, log), Number.NEGATIVE_INFINITY);
  return logs.map((log) => log - largest);
}

function powersOf(logs: Float64Array, temperature: number): Float64Array {
  return logs.map((log) => Math.exp(log / temperature));
}

/**
 * Returns the temperature that minimizes `losses`, which follow temperatureGrid. The best grid point is refined by
 * parabolic interpolation in log temperature and rounded to the four digits that are displayed. Ties favor 1.
 */
export function bestTemperature(losses: readonly number[]): number {
  const unchanged = temperatureGrid.indexOf(1);
  const least = losses.reduce((best, loss, i) => (loss < (losses[best] as number) ? i : best), unchanged);
  const [before, at, after] = [losses[least - 1], losses[least] as number, losses[least + 1]];
  const temperature = temperatureGrid[least] as number;
  if (before === undefined || after === undefined) return rounded(temperature);
  const curvature = before - 2 * at + after;
  return rounded(curvature > 0 ? temperature * 2 ** ((before - after) / (2 * curvature) / 8) : temperature);
}

function rounded(temperature: number): number {
  return Number(temperature.toPrecision(4));
}

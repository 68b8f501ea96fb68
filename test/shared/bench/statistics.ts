/** Calculates quantiles and means. */

export function quantile(samples: readonly number[], q: number): number {
  const sorted = Float64Array.from(samples).sort();
  return sorted[Math.min(sorted.length - 1, Math.floor(q * sorted.length))] ?? Number.NaN;
}

export const median = (samples: readonly number[]): number => quantile(samples, 0.5);

export const mean = (samples: readonly number[]): number =>
  samples.reduce((sum, sample) => sum + sample, 0) / samples.length;

/** By how much the mean of such samples typically differs from the true one. */
export function standardError(samples: readonly number[]): number {
  const middle = mean(samples);
  return Math.sqrt(mean(samples.map((sample) => (sample - middle) ** 2)) / (samples.length - 1));
}

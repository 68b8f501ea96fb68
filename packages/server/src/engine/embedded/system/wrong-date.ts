/** What operators are told, in the log and by `doctor`, when a server's time is not the date. */

const UNITS = [['days', 86_400_000], ['hours', 3_600_000], ['minutes', 60_000], ['s', 1_000]] as const;

/** A duration for operators, such as `0.4 ms` or `3.5 hours`. Its sign is left out. */
export function spanText(ms: number): string {
  const span = Math.abs(ms);
  const [unit, size] = UNITS.find(([, one]) => span >= 2 * one) ?? ['ms', 1];
  return `${(span / size).toFixed(1)} ${unit}`;
}

const distanceText = (aheadMs: number): string =>
  `${spanText(aheadMs)} ${aheadMs > 0 ? 'ahead of' : 'behind'}`;

export function clusterDateWrong(aheadMs: number): string {
  const cure = aheadMs > 0
    ? 'Correct the clocks of all nodes, stop all nodes, and start them once with --reset-time.'
    : 'Correct the clocks of all nodes, stop all nodes, and start them together.';
  return `The time of the cluster is ${distanceText(aheadMs)} UTC. Commits are in the right order, ` +
    `but their timestamps are wrong by that much. ${cure}`;
}

export function loneDateWrong(aheadMs: number): string {
  const cure = aheadMs > 0
    ? 'Until they agree, the past cannot be read by date. If the clock is right and this stays, start the server once with --reset-time.'
    : 'The clock has jumped. If it is wrong, correct it now: the server follows it after five minutes.';
  return `The time of the server is ${distanceText(aheadMs)} the clock of its machine. ${cure}`;
}

export const ownClockWrong = (aheadMs: number): string =>
  `The clock of this machine is ${distanceText(aheadMs)} the time of the cluster. Run a time service (chrony) on all nodes.`;

export const wentBack = (byMs: number): string =>
  `The time has gone back by ${spanText(byMs)}. Commits that were made under the wrong date count from now on.`;

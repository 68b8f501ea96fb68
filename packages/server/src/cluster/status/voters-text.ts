/** Describes the voters in the same words on the status page and in the commands. */
import type { ClusterStatus } from './cluster-status.js';

const verbFor = (count: number): string => (count === 1 ? 'is' : 'are');

export function runningVotersText({ voters, votersUp, votersLevel }: ClusterStatus): string {
  const late = votersUp - votersLevel;
  const running = late > 0 ? `running (${late} ${verbFor(late)} far behind)` : 'running';
  if (votersUp === 0) return 'No voting node is running';
  if (voters === 1) return `The only voting node is ${running}`;
  if (votersUp === voters) {
    return `${voters === 2 ? 'Both' : `All ${voters}`} voting nodes are ${running}`;
  }
  return `Only ${votersUp} of the ${voters} voting nodes ${verbFor(votersUp)} ${running}`;
}

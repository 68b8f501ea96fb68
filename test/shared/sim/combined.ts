/** Draws which features a seed of the world `combined` enables (`drawCombined` in swarm.ts). */
import type { Random } from './world/random.js';

export const FEATURES = [
  'rights from rows', 'files', 'jobs', 'feed', 'several spaces', 'closed spaces', 'restore',
  'erasure', 'migration', 'ordered lists', 'undo stack', 'workspaces',
  'offline spaces',
] as const;
export type Feature = (typeof FEATURES)[number];

export const hasFeature = ({ features }: { readonly features?: readonly Feature[] }, feature: Feature): boolean =>
  features?.includes(feature) === true;

/** An app has one access rule: that of workspaces, or that of members.ts. */
export const withOneRule = (features: readonly Feature[]): readonly Feature[] =>
  features.filter((feature) => feature !== 'workspaces' || !features.includes('rights from rows'));

export function drawFeatures(random: Random): readonly Feature[] {
  const drawn = FEATURES.filter((feature) => random.fork(feature).chance(0.5));
  // The owner changes rights by updates over several spaces.
  const lacksSpaces = drawn.includes('rights from rows') && !drawn.includes('several spaces');
  return lacksSpaces ? [...drawn, 'several spaces'] : drawn;
}

/**
 * Checks that keep a node from using the state of another cluster, or replacing its state by an
 * older one.
 */
import { OxbowError } from '@oxbow/sdk/internal';

/** Errors: `store-foreign` if the state belongs to another cluster. */
export function mustBelong(
  place: { readonly history: string; readonly isBound: boolean }, cluster: string,
): void {
  if (!place.isBound || place.history === cluster) return;
  throw new OxbowError(
    'store-foreign',
    `Cannot use the state store: it belongs to the cluster '${place.history}', but this node belongs to ` +
      `'${cluster}'. Give the node its own data directory.`,
  );
}

/** Errors: `snapshot-outdated` if the new state is older than the present one. */
export function mustBeNewer(slot: number, appliedSlot: number): void {
  if (slot >= appliedSlot) return;
  throw new OxbowError(
    'snapshot-outdated',
    `Cannot import a state of slot ${slot}: the present state is already at slot ${appliedSlot}. Fetch a newer one.`,
  );
}

export const storeBusy = (): OxbowError =>
  new OxbowError('store-busy', 'The state store is read by too many at the same time. Try again later.');

export const storeClosed = (): OxbowError =>
  new OxbowError('store-closed', 'The state store was closed before.');

export const givenUp = (): OxbowError =>
  new OxbowError('snapshot-given-up', 'Another state is taking the place of this one. Try again later.');

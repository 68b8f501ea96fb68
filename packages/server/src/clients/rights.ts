/** Finds out which rights a valid token gives for a space. */
import type { SpaceId } from '@oxbow/sdk/internal';
import { MAP_SPACE } from '../cluster/placement/map-space.js';
import { either, includesRead, type Ask, type Right } from '../space/running/right.js';
import type { Claims } from './outputs.js';

/**
 * Returns the right to a space. A token lists rights by the name of a space, or by a pattern such
 * as `cal/*`. All entries that match are combined. This runs for every message, so its work depends
 * on the length of the space's name, not on the number of entries.
 */
export function rightTo(space: SpaceId, { spaces }: Claims): Right {
  let right: Right = Object.hasOwn(spaces, space) ? both('none', spaces[space]) : 'none';
  for (const length of prefixLengths(spaces)) {
    if (length > space.length || right === 'rw') break;
    const pattern = `${space.slice(0, length)}*`;
    if (Object.hasOwn(spaces, pattern)) right = both(right, spaces[pattern]);
  }
  return right;
}

const knownLengths = new WeakMap<Claims['spaces'], readonly number[]>();

/** The lengths of the patterns without their `*`, in rising order. Claims never change. */
function prefixLengths(spaces: Claims['spaces']): readonly number[] {
  const known = knownLengths.get(spaces);
  if (known !== undefined) return known;
  const patterns = Object.keys(spaces).filter((name) => name.endsWith('*'));
  const lengths = [...new Set(patterns.map(({ length }) => length - 1))].sort((a, b) => a - b);
  knownLengths.set(spaces, lengths);
  return lengths;
}

/**
 * True for the map of the partitions. Whatever a token says, no client may read or write it. A
 * cluster without partitions has no map, and the name is free.
 */
export const isMap = (space: SpaceId, { hasSpace }: { readonly hasSpace?: unknown }): boolean =>
  space === MAP_SPACE && hasSpace !== undefined;

function both(a: Right, given: Claims['spaces'][string] | undefined): Right {
  if (given === undefined || given === 'ask') return a;
  return either(a, given === 'all' ? 'rw' : given);
}

/** Adds the answer of the app's `access` to a right, if the token says so. */
export function withAnswer(
  right: Right, space: SpaceId, claims: Claims, ask: Ask | undefined,
): Right {
  if (right === 'rw' || ask === undefined || claims.user === null) return right;
  return asks(space, claims) ? either(right, ask(claims.user, space)) : right;
}

/**
 * Returns true if the user may write to the space without the app's mutations, with
 * `replica.transact`.
 */
export const hasAll = (space: SpaceId, claims: Claims): boolean => gives('all', space, claims);

/** Returns true if the token lets the app's `access` add to the right to the space. */
export const asks = (space: SpaceId, claims: Claims): boolean => gives('ask', space, claims);

function gives(right: 'all' | 'ask', space: SpaceId, { spaces }: Claims): boolean {
  const isIt = (pattern: string): boolean =>
    Object.hasOwn(spaces, pattern) && spaces[pattern] === right;
  for (const length of prefixLengths(spaces)) {
    if (length > space.length) break;
    if (isIt(`${space.slice(0, length)}*`)) return true;
  }
  return isIt(space);
}

/** No name of a space begins like this. */
const HIDDEN = '\n';

/**
 * Returns the rights as other nodes get them, in a forwarded connection or a certificate. An entry
 * with `ask` gets a pattern that matches no space, because stored certificates have that form.
 */
export const packRights = (spaces: Claims['spaces']): Claims['spaces'] =>
  renameAsked(spaces, (pattern) => HIDDEN + pattern);

export const unpackRights = (spaces: Claims['spaces']): Claims['spaces'] =>
  renameAsked(spaces, (pattern) => pattern.slice(HIDDEN.length));

const renameAsked = (
  spaces: Claims['spaces'], rename: (pattern: string) => string,
): Claims['spaces'] => Object.fromEntries(Object.entries(spaces).map(([pattern, right]) =>
  [right === 'ask' ? rename(pattern) : pattern, right]));

/** True if the token lets the user read the space, or lets the app's `access` decide. */
export const mayGiveRead = (space: SpaceId, claims: Claims): boolean =>
  includesRead(rightTo(space, claims)) || asks(space, claims);

export interface RenewedClaims extends Claims {
  /** The entries of earlier tokens that `reauthorize` has taken away. */
  readonly taken?: Claims['spaces'];
}

/**
 * Adds to renewed claims the entries that they have lost, up to the newest `entriesMax`. The device
 * asks about its closed spaces only afterwards, and must still hear that its access has ended.
 */
export function withTaken(
  claims: Claims, before: RenewedClaims, entriesMax: number,
): RenewedClaims {
  const taken = [...Object.entries(before.taken ?? {}), ...Object.entries(before.spaces)]
    .filter(([pattern, right]) => right !== 'w' && claims.spaces[pattern] !== right);
  if (taken.length === 0) return claims;
  return { ...claims, taken: Object.fromEntries(taken.slice(-entriesMax)) };
}

/** True if only an earlier token of the connection has covered the space. */
export function wasTaken(space: SpaceId, claims: RenewedClaims): boolean {
  const { user, taken: spaces } = claims;
  if (spaces === undefined || mayGiveRead(space, claims)) return false;
  return mayGiveRead(space, { user, spaces });
}

export const isExpired = ({ expiresAtMs }: Claims, now: number): boolean =>
  expiresAtMs !== undefined && expiresAtMs <= now;

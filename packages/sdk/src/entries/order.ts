/** Lists that users reorder: docs/features/lists.md. */
export { neighboursOf, place } from '../features/order/machine/place.js';
export type { Neighbours, Placement } from '../features/order/machine/place.js';
export { firstRank } from '../features/order/machine/rank.js';

/** TanStack DB collections that show tables or live queries of a space. */
export { receiptsOf, spaceCollection } from './space-collection.js';
export type {
  AcrossCollectionOptions, Called, SpaceCollectionConfig, SpaceCollectionOptions, SpaceUtils,
  TableCollectionOptions,
} from './space-collection.js';

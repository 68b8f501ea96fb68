/** TanStack DB collections that show live queries of a space. */
export { receiptsOf, spaceCollection } from './space-collection.js';
export type {
  AcrossCollectionOptions, Called, SpaceCollectionConfig, SpaceCollectionOptions, SpaceUtils,
} from './space-collection.js';

import type { SpaceId } from '@oxbow/sdk/internal';

/** The space of group 0 that holds the map of a partitioned cluster. */
// reason: the name of a space is text, and this one is valid.
export const MAP_SPACE = 'oxbow/partitions' as SpaceId;

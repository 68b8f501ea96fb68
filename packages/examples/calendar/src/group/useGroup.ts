/** Follows what this device knows of its group. */
import type { Group, GroupState } from '@oxbow/sdk/group';
import { useCallback, useSyncExternalStore } from 'react';

export const useGroup = (group: Group): GroupState =>
  useSyncExternalStore(useCallback((fn) => group.subscribe(fn), [group]), () => group.state);

import { HocuspocusProvider } from '@hocuspocus/provider';

export async function connect(url, team, heard) {
  // Awareness is off, because the other products send no presence either. It is also the heartbeat
  // of Hocuspocus, so the timeout must be longer than the run, here and on the server.
  const provider = new HocuspocusProvider({
    url, name: team, awareness: null, messageReconnectTimeout: 3_600_000,
  });
  const { document } = provider;
  const map = document.getMap('item');
  map.observe(({ keysChanged }) => {
    for (const id of keysChanged) heard(id);
  });
  return {
    isSynced: () => provider.isSynced,
    write: (items) => document.transact(() => {
      for (const { id, v } of items) map.set(id, { v });
    }),
  };
}

import { HocuspocusProvider } from '@hocuspocus/provider';

export async function connect(url, team, heard) {
  // Without awareness, because the other products send no presence either.
  const { document } = new HocuspocusProvider({ url, name: team, awareness: null });
  const map = document.getMap('item');
  map.observe(({ keysChanged }) => {
    for (const id of keysChanged) heard(id);
  });
  return {
    write: (items) => document.transact(() => {
      for (const item of items) map.set(item.id, item);
    }),
  };
}

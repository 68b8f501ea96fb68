/** Turns a visitor into a guest with an empty workspace. */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { foundWorkspace, homeSpace } from '@oxbow/sdk/workspaces';
import { v4 as uuid } from 'uuid';
import { client } from '../account/session.ts';
import { storedGuest, storeGuest } from './guest.ts';

export async function becomeGuest(): Promise<void> {
  // Another tab may have been faster.
  if (storedGuest() !== null) return;
  const secret = uuid();
  const id = bytesToHex(sha256(utf8ToBytes(secret))).slice(0, 32);
  storeGuest({ id, secret });

  const replica = await client.open(id);
  const home = await replica.open(homeSpace(id), { wait: false });
  const { receipt } = foundWorkspace(home, { name: 'My workspace', memberName: 'Guest' });
  await receipt.until('saved');
}

/** What a replica loads if it has both files and peers. */
import { PeerFiles, type NewPeerFiles } from './machine/peer-files.js';

export const newPeerFiles: NewPeerFiles = (parts) => {
  const members = parts.machine.extension('peers')?.members;
  return members && new PeerFiles({ ...parts, members });
};

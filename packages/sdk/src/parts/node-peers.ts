/** What `nodePeers` loads when a replica is opened. */
export { NodeWebRtc } from '../features/peers/drivers/node-webrtc.js';
export { ReplicaKeys } from '../features/peers/drivers/replica-keys.js';
export { openPeers } from '../features/peers/open-peers.js';

/** Connects two devices by QR codes or links, without a server: `@oxbow/sdk/pairing`. */
export { pairingLink, readPairingLink, takePairingCode } from '../features/pairing/link.js';
export type { PairingLink } from '../features/pairing/link.js';
export { createPairing } from '../features/pairing/pairing.js';
export type { Pairing, PairingOptions, PairingState } from '../features/pairing/pairing.js';
export { qrCodeSvg } from '../features/pairing/qr-code.js';

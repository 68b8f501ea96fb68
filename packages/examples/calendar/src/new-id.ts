import { bytesToHex, randomBytes } from '@noble/hashes/utils.js';

/**
 * A random id. `crypto.randomUUID` exists only on secure pages (https), and the calendar also runs
 * on others.
 */
export const newId = (): string => crypto.getRandomValues(new Uint32Array(4)).join('-');

/** 128 random bits, as 32 hexadecimal digits. */
export const newSecret = (): string => bytesToHex(randomBytes(16));

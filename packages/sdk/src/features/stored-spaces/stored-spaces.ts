/**
 * What `openReplica` loads on demand. Pages with tabs have forget.ts already, and bundlers warn
 * about a file that is imported in both ways.
 */
export { forget } from './forget.js';
export { stored } from './stored.js';

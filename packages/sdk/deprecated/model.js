// `npm run api` writes this file with scripts/deprecated-entries.mjs.
export * from '../dist/model/entry.js';

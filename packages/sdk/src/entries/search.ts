/** Ranked full-text search over an index with `words()`: docs/features/search.md. */
export { ranked } from '../features/search/machine/ranked.js';
export type { RankedOptions, RankedRow } from '../features/search/machine/ranked.js';
export { snippet } from '../features/search/machine/snippet.js';
export type { SnippetOptions, SnippetPart } from '../features/search/machine/snippet.js';
export { prepareSearch } from '../features/search/prepare-search.js';

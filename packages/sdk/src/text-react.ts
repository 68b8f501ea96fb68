/** Shared text in React: docs/text.md. */
export { useText } from './react/use-text.js';

/** Shared text in CodeMirror 6: docs/text.md. */
export { codeMirrorText } from './features/text/codemirror.js';

/** Shared text in CodeMirror 6: docs/features/text.md. */
export { codeMirrorText } from '../features/text/codemirror.js';

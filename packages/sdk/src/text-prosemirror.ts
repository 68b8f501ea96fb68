/** Shared rich text in ProseMirror and Tiptap: docs/text.md. */
export { docOf, proseMirrorText } from './features/text/prosemirror/plugin.js';
export type { RichTextOptions } from './features/text/prosemirror/plugin.js';
export type { ImageFiles } from './features/text/prosemirror/images.js';

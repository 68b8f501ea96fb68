/** Shared rich text in ProseMirror and Tiptap: docs/features/text.md. */
export { anchorAtPos, posOfAnchor } from '../features/text/prosemirror/anchors.js';
export { contentOfDoc, docOf, setDoc } from '../features/text/prosemirror/documents.js';
export type { SetDocOptions } from '../features/text/prosemirror/documents.js';
export { proseMirrorText } from '../features/text/prosemirror/plugin.js';
export type { RichTextOptions } from '../features/text/prosemirror/plugin.js';
export type { ImageFiles } from '../features/text/prosemirror/images.js';

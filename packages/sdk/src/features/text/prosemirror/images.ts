/** Shows images whose `src` is the id of a file, and adds pasted or dropped pictures as files. */
import { DOMSerializer, type Node } from 'prosemirror-model';
import { Selection } from 'prosemirror-state';
import type { EditorProps, EditorView, NodeView } from 'prosemirror-view';
import { isFileId } from '../../../protocol/files/file-id.js';
import { followUrl } from '../../files/follow-url.js';
import type { FileReadOptions, FileUrl } from '../../files/space-files.js';

/** What the editor needs of `files(space)`. */
export interface ImageFiles {
  add(content: Blob): Promise<string>;
  url(id: string, options: FileReadOptions): Promise<FileUrl>;
}

/** Pictures that browsers show, and that cannot run a script. */
const PICTURE = /^image\/(png|jpeg|gif|webp|avif)$/;

export function imageProps(files: ImageFiles, onError: (error: unknown) => void): EditorProps {
  const add = (view: EditorView, data: DataTransfer | null): boolean => {
    const { image } = view.state.schema.nodes;
    const pictures = Array.from(data?.files ?? []).filter(({ type }) => PICTURE.test(type));
    if (image === undefined || pictures.length === 0 || !view.editable) return false;
    const insertAll = async (): Promise<void> => {
      for (const picture of pictures) {
        const node = image.create({ src: await files.add(picture), alt: picture.name });
        if (!view.isDestroyed) view.dispatch(view.state.tr.replaceSelectionWith(node));
      }
    };
    insertAll().catch(onError);
    return true;
  };
  return {
    nodeViews: { image: (node) => imageView(node, files) },
    handlePaste: (view, { clipboardData }) =>
      // Word processors add a picture of the text that they copy.
      clipboardData?.getData('text/plain') === '' && add(view, clipboardData),
    handleDrop: (view, { dataTransfer, clientX: left, clientY: top }, _, isMoved) => {
      const at = view.posAtCoords({ left, top });
      if (isMoved || at === null || (dataTransfer?.files.length ?? 0) === 0) return false;
      view.dispatch(view.state.tr.setSelection(Selection.near(view.state.doc.resolve(at.pos))));
      return add(view, dataTransfer);
    },
  };
}

function imageView(node: Node, files: ImageFiles): NodeView {
  const { src } = node.attrs;
  // The browser must not try to load the id.
  const shown = isFileId(src) ? node.type.create({ ...node.attrs, src: 'data:,' }) : node;
  const { dom } = DOMSerializer.renderSpec(document, node.type.spec.toDOM?.(shown) ?? ['img']);
  if (!isFileId(src)) return { dom };
  const image = dom.querySelector('img') ?? dom;
  const destroy = followUrl((signal) => files.url(src, { signal }), (url) => {
    if (url !== undefined) image.setAttribute('src', url);
  });
  return { dom, destroy };
}

/**
 * Shows images whose `src` is the id of a file, and sees to it that the space has the bytes of each
 * picture that the user brings in: as a file, as a `data:` address, or from another space.
 */
import { DOMSerializer, Fragment, Slice, type Node } from 'prosemirror-model';
import { Selection } from 'prosemirror-state';
import type { EditorProps, EditorView, NodeView } from 'prosemirror-view';
import { isFileId } from '../../../protocol/files/file-id.js';
import { followUrl } from '../../files/follow-url.js';
import type { FileReadOptions, FileUrl } from '../../files/space-files.js';
import { changedRange } from './diff.js';

/** What the editor needs of `files(space)`. */
export interface ImageFiles {
  add(content: Blob): Promise<string>;
  copyIn?(id: string): Promise<void>;
  url(id: string, options: FileReadOptions): Promise<FileUrl>;
}

/** Pictures that browsers show, and that cannot run a script. */
const PICTURE = /^image\/(png|jpeg|gif|webp|avif)$/;
const DATA_ADDRESS = /^data:([^;,]+);base64,/;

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
  // Mail and office programs put their pictures into the HTML that they copy.
  const addSlice = (view: EditorView, slice: Slice, uiEvent: 'paste' | 'drop'): boolean => {
    if (!hasPictureData(slice.content) || !view.editable) return false;
    withFiles(slice.content, files, onError).then((content) => {
      if (view.isDestroyed) return;
      const tr = view.state.tr.replaceSelection(new Slice(content, slice.openStart, slice.openEnd));
      view.dispatch(tr.scrollIntoView().setMeta('paste', uiEvent === 'paste').setMeta('uiEvent', uiEvent));
    }).catch(onError);
    return true;
  };
  return {
    nodeViews: { image: (node) => imageView(node, files, onError) },
    handlePaste: (view, { clipboardData }, slice) =>
      // Word processors add a picture of the text that they copy.
      (clipboardData?.getData('text/plain') === '' && add(view, clipboardData))
      || addSlice(view, slice, 'paste'),
    handleDrop: (view, { dataTransfer, clientX: left, clientY: top }, slice, isMoved) => {
      const at = view.posAtCoords({ left, top });
      const hasPictures = (dataTransfer?.files.length ?? 0) > 0 || hasPictureData(slice.content);
      if (isMoved || at === null || !hasPictures) return false;
      view.dispatch(view.state.tr.setSelection(Selection.near(view.state.doc.resolve(at.pos))));
      return add(view, dataTransfer) || addSlice(view, slice, 'drop');
    },
  };
}

const isPictureData = ({ type, attrs: { src } }: Node): boolean =>
  type.name === 'image' && PICTURE.test(DATA_ADDRESS.exec(String(src))?.[1] ?? '');

function hasPictureData(content: Fragment): boolean {
  let isFound = false;
  content.descendants((node) => !(isFound ||= isPictureData(node)));
  return isFound;
}

/** A picture that cannot be added is reported and becomes an empty one, so that the words stay. */
async function withFiles(
  content: Fragment, files: ImageFiles, onError: (error: unknown) => void,
): Promise<Fragment> {
  const nodes: Node[] = [];
  for (let at = 0; at < content.childCount; at++) {
    const node = content.child(at);
    if (!isPictureData(node)) {
      nodes.push(node.isLeaf ? node : node.copy(await withFiles(node.content, files, onError)));
      continue;
    }
    let src = 'data:,';
    try {
      src = await files.add(blobOf(String(node.attrs['src'])));
    } catch (error) {
      onError(error);
    }
    nodes.push(node.type.create({ ...node.attrs, src }, node.content, node.marks));
  }
  return Fragment.fromArray(nodes);
}

/** `fetch` could do this, but the page's content security policy may forbid that. */
function blobOf(address: string): Blob {
  const chars = atob(decodeURIComponent(address.replace(DATA_ADDRESS, '')));
  const bytes = new Uint8Array(chars.length);
  for (let at = 0; at < chars.length; at++) bytes[at] = chars.charCodeAt(at);
  return new Blob([bytes]);
}

/** A file belongs to one space, but the user can paste its id into the text of another one. */
export function copyNewFiles(
  files: ImageFiles, before: Node, now: Node, onError: (error: unknown) => void,
): void {
  const range = changedRange(before, now);
  if (range === undefined) return;
  const known = filesIn(before, range.from, range.to);
  for (const id of filesIn(now, range.start, range.end)) {
    if (!known.has(id)) files.copyIn?.(id).catch(onError);
  }
}

function filesIn(doc: Node, from: number, to: number): Set<string> {
  const ids = new Set<string>();
  doc.nodesBetween(from, to, (node) => {
    for (const { attrs } of [node, ...node.marks]) {
      for (const value of Object.values(attrs)) if (isFileId(value)) ids.add(value);
    }
  });
  return ids;
}

function imageView(node: Node, files: ImageFiles, onError: (error: unknown) => void): NodeView {
  const { src } = node.attrs;
  // The browser must not try to load the id.
  const shown = isFileId(src) ? node.type.create({ ...node.attrs, src: 'data:,' }) : node;
  const { dom } = DOMSerializer.renderSpec(document, node.type.spec.toDOM?.(shown) ?? ['img']);
  if (!isFileId(src)) return { dom };
  const image = dom.querySelector('img') ?? dom;
  const destroy = followUrl((signal) => files.url(src, { signal }), (url) => {
    if (url !== undefined) image.setAttribute('src', url);
  }, onError);
  return { dom, destroy };
}

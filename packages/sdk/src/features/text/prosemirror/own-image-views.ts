/**
 * Shows stored pictures in the node views of the app, such as Tiptap's resizable image. Such a view
 * puts the file's id into an `img`, where this file exchanges it for an address. Giving the view a
 * node with that address would be simpler, but views write their node's attributes back into the
 * document, and the address is valid only in this tab.
 */
import type { EditorView } from 'prosemirror-view';
import { isFileId } from '../../../protocol/files/file-id.js';
import { followUrl } from '../../files/follow-url.js';
import type { ImageFiles } from './images.js';

interface Picture {
  readonly id: string;
  /** The element's `src`, which is null until the file has an address. */
  url: string | null;
}

/** This outlives a plugin's view, which ProseMirror makes anew whenever the plugins change. */
const pictures = new WeakMap<Element, Picture>();

/** Returns a function that stops this, and releases the addresses. */
export function showFilesIn(
  view: EditorView, files: ImageFiles, onError: (error: unknown) => void,
): () => void {
  const stops = new Map<Picture, () => void>();
  const scan = (): void => {
    const unused = new Map(stops);
    view.dom.querySelectorAll('img').forEach((image) => {
      const src = image.getAttribute('src');
      if (isFileId(src) && src !== pictures.get(image)?.id) {
        pictures.set(image, { id: src, url: null });
      }
      const picture = pictures.get(image);
      if (picture === undefined || (src !== picture.id && src !== picture.url)) {
        return void pictures.delete(image);
      }
      if (src === picture.id) setSource(view, image, picture.url);
      if (unused.delete(picture)) return;
      stops.set(picture, followUrl((signal) => files.url(picture.id, { signal }), (url) => {
        // The view may have just been given another picture.
        if (image.getAttribute('src') === picture.url) setSource(view, image, url ?? null);
        picture.url = url ?? null;
      }, onError));
    });
    for (const [picture, stop] of unused) {
      stops.delete(picture);
      stop();
    }
  };
  const observer = new MutationObserver(scan);
  observer.observe(view.dom, { subtree: true, childList: true, attributes: true, attributeFilter: ['src'] });
  scan();
  return () => {
    observer.disconnect();
    for (const stop of stops.values()) stop();
  };
}

/**
 * In a view with content, such as a figure with a caption, ProseMirror would take the change for an
 * edit and draw the node again, for ever. It has no public way to pause its observer.
 */
function setSource(view: EditorView, image: Element, url: string | null): void {
  const { domObserver } = Object(view);
  domObserver.stop();
  if (url === null) image.removeAttribute('src');
  else image.setAttribute('src', url);
  domObserver.start();
}

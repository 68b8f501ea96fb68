/** What only the demo has. A real app would delete this file, and the buttons that use it. */
import type { Demo } from '../../model/demo.js';

/** The build of the page sets this. It is null with `--no-demo`. */
declare const DEMO: Demo | null;

export const demo = DEMO;

const PHOTOS = Object.values(
  import.meta.glob<string>('../photos/*.webp', { eager: true, query: '?url', import: 'default' }),
);

/** A picture for those who try the demo without a camera. */
export async function samplePhoto(index: number): Promise<File> {
  const response = await fetch(PHOTOS[index % PHOTOS.length] ?? '');
  if (!response.ok) throw new Error(`It could not be loaded (${response.status}).`);
  return new File([await response.blob()], 'sample.webp', { type: 'image/webp' });
}

/** The anchors that GitHub gives to headings, so that links can point to them. */

export const anchorOf = (heading: string): string =>
  heading.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-');

export const anchorsIn = (page: string): string[] =>
  [...page.replace(/^```[\s\S]*?^```/gm, '').matchAll(/^#+ (.*)/gm)].map(([, heading = '']) => anchorOf(heading));

/** Finder and Explorer put files of their own into the folders that they show or copy. */
export const isStray = (name: string): boolean =>
  /^(\.DS_Store|\._.*|desktop\.ini|Thumbs\.db)$/iu.test(name);

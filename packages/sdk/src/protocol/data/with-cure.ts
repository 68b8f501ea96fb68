/** Adds a cure from `explain` to a cause that a page for production must name too. */
export const withCure = (cause: string, cure: string | undefined): string =>
  (cure === undefined ? cause : `${cause} ${cure}`);

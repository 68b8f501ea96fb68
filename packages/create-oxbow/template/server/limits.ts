/** The limits of the sync server, in development and in production. Quotas go here, too. */
export const limits = {
  // How much history the server keeps. Reports need some, and more lets you rewind further.
  historyMs: 60 * 60_000,
};

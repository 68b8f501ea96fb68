/** The limits of the sync server, in development and in production. Quotas go here, too. */
export const limits = {
  // Reports read the past of the spaces. Keep more of it if you want to rewind further.
  historyMs: 60 * 60_000,
};

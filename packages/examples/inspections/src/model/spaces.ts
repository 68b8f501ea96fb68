/**
 * How the data is cut into spaces. The space of a row decides who reads it and when it is loaded.
 *
 * | space | rows | readers |
 * | --- | --- | --- |
 * | `home/<user>` | the list of the user's sites | that user |
 * | `{org-1}` | staff and checklists of an organisation | its staff |
 * | `{site-7}` | a site and its members | its members |
 * | `{site-7}/2026-12` | inspections, answers, notes and photos of a month | the site's members |
 * | `jobs/mail`, `locks` | mails to send, and which backend leads | backends |
 *
 * The braces keep a site and its months in one partition, so the members can decide about both.
 */
export const homeSpace = (user: string): string => `home/${user}`;
export const organisationSpace = (organisation: string): string => `{${organisation}}`;
export const siteSpace = (site: string): string => `{${site}}`;
export const monthSpace = (site: string, month: string): string => `{${site}}/${month}`;
export const MAIL_JOBS = 'jobs/mail';
export const LOCKS = 'locks';
/** All sites and their months. */
export const SITES = '{site-*';

/** The space whose rows say who may use `space`: `{site-7}` for `{site-7}/2026-12`. */
export const membersSpaceOf = (space: string): string => space.replace(/\/.*/, '');

/** The rights in a user's token. They never change, because `ask` leaves the answer to the rows. */
export const rightsOf = (user: string): Record<string, 'rw' | 'w' | 'ask'> => ({
  [homeSpace(user)]: 'rw',
  // An invitation writes into the home of the guest.
  'home/*': 'w',
  // An inspection that fails adds a job. Nobody but a backend reads the jobs.
  [MAIL_JOBS]: 'w',
  '{*': 'ask',
});

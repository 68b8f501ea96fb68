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
import { workspaceRights, workspaceSpace } from '@oxbow/sdk/workspaces';

export { homeSpace, membersSpaceOf } from '@oxbow/sdk/workspaces';
export const organisationSpace = (organisation: string): string => workspaceSpace(organisation);
export const siteSpace = (site: string): string => workspaceSpace(site);
export const monthSpace = (site: string, month: string): string => workspaceSpace(site, month);
export const MAIL_JOBS = 'jobs/mail';
export const LOCKS = 'locks';
/** All sites and their months. */
export const SITES = '{site-*';

/** The rights in a user's token. They never change, because `ask` leaves the answer to the rows. */
export const rightsOf = (user: string): Record<string, 'rw' | 'w' | 'ask'> => ({
  ...workspaceRights(user),
  // An inspection that fails adds a job. Nobody but a backend reads the jobs.
  [MAIL_JOBS]: 'w',
});

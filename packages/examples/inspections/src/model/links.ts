/** The address names the screen: `#/sites/site-7/2026-12/<inspection>`. Mails use it, too. */
import { monthOf } from './days.js';
import type { Inspection } from './tables.js';

export const siteLink = (site: string, month: string): string => `#/sites/${site}/${month}`;
export const inspectionLink = ({ site, due, id }: Inspection): string =>
  `${siteLink(site, monthOf(due))}/${encodeURIComponent(id)}`;
export const joinLink = (code: string): string => `#/join/${code}`;

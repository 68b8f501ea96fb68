/** The address names the screen: `#/sites/site-7/2026-12/<inspection>`. */
import { useSyncExternalStore } from 'react';
import { monthOf } from '../../model/days.js';
import type { Inspection } from '../../model/tables.js';

function subscribe(changed: () => void): () => void {
  addEventListener('hashchange', changed);
  return () => removeEventListener('hashchange', changed);
}

export const useRoute = (): string[] =>
  useSyncExternalStore(subscribe, () => location.hash).split('/').slice(1);

export const siteLink = (site: string, month: string): string => `#/sites/${site}/${month}`;
export const inspectionLink = ({ site, due, id }: Inspection): string =>
  `${siteLink(site, monthOf(due))}/${encodeURIComponent(id)}`;

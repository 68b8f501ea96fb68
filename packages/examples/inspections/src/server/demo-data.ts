/**
 * Generates the demo's data, as a backend would import real data: with `replica.transact`. Each
 * transaction has an id, so a start that was interrupted goes on without writing anything twice.
 */
import { readFile } from 'node:fs/promises';
import { files } from '@oxbow/sdk/files';
import { memory, openReplica, server, type Replica, type Tx } from '@oxbow/sdk/node';
import { inspections, type Inspections } from '../model/app.js';
import { addMonths, dayIn, monthOf, today } from '../model/days.js';
import { homeSpace, monthSpace, organisationSpace, siteSpace } from '../model/spaces.js';
import { answerId, type Checklist, type Role, type Tables } from '../model/tables.js';
import type { Accounts } from './accounts.js';

const ORGANISATIONS = [
  { id: 'org-1', name: 'Harbour Logistics' },
  { id: 'org-2', name: 'Valley Utilities' },
] as const;
const PLACES = ['North Quay', 'Mill Lane', 'Old Town', 'Riverside', 'Airfield', 'Beacon Hill'];
const BUILDINGS = ['Depot', 'Cold Store', 'Pump House', 'Workshop', 'Substation'];
const CHECKLISTS: readonly Checklist[] = [
  { id: 'fire', title: 'Fire safety', questions: [
    'Escape routes are clear', 'Fire doors close by themselves', 'Extinguishers are sealed',
    'Emergency lights work', 'The alarm panel shows no fault', 'Exit signs are visible',
  ] },
  { id: 'electrical', title: 'Electrical', questions: [
    'Cabinets are locked', 'Cables are undamaged', 'Breakers are labelled',
    'Sockets are firm', 'The earth connection is intact', 'The backup battery is charged',
  ] },
  { id: 'grounds', title: 'Building and grounds', questions: [
    'The roof is tight', 'Drains are free', 'Handrails are firm',
    'Floors are even and dry', 'The fence is closed', 'Outdoor lights work',
  ] },
];
const NOTES = [
  'Blocked by pallets near the gate', 'Rust on the lower bracket', 'Water leak in the basement',
  'Label is missing', 'Cracked cover, spare part ordered', 'Loose screws at the loading ramp',
];
/** The file in page/photos for each of the notes. */
const PHOTOS = ['pallets', 'rust', 'leak', 'label', 'crack', 'screws'];
/** These first sites are the inspector's. Their faults have photos. */
const INSPECTED_SITES = 3;
const MONTHS = 4;
const DAYS = 28;
const SITES_AT_ONCE = 20;
const TIMEOUT_MS = 120_000;

interface DemoSite {
  readonly id: string;
  readonly name: string;
  readonly organisation: string;
  readonly number: number;
  /** Each demo account is named after its role. */
  readonly roles: readonly Role[];
}

function demoSite(number: number): DemoSite {
  const roles: Role[] = ['manager'];
  if (number <= INSPECTED_SITES) roles.push('inspector');
  if (number === 1) roles.push('viewer');
  return {
    id: `site-${number}`,
    name: `${pick(PLACES, number - 1)} ${pick(BUILDINGS, number - 1)} ${number}`,
    organisation: pick(ORGANISATIONS, Math.floor((number - 1) / 6)).id,
    number, roles,
  };
}

const months = (): string[] =>
  Array.from({ length: MONTHS }, (_, back) => addMonths(monthOf(today()), -back));

/** Returns how many inspections and answers it has written. */
export async function generate(url: string, accounts: Accounts, count: number): Promise<number> {
  const sites = Array.from({ length: count }, (_, index) => demoSite(index + 1));
  const backend = await openReplica({
    app: inspections, user: 'backend', storage: memory(), dev: false,
    sync: [server(url, { token: () => accounts.backendToken() })],
  });
  try {
    let rows = 0;
    const waiting = sites.values();
    await Promise.all(Array.from({ length: SITES_AT_ONCE }, async () => {
      for (const site of waiting) {
        const written = await writeSite(backend, site, accounts);
        rows += written;
      }
    }));
    await Promise.all(sites.slice(0, INSPECTED_SITES).flatMap(({ id }) =>
      months().map((month) => addPhotos(backend, monthSpace(id, month)))));
    await writeDirectories(backend, sites, accounts);
    return rows;
  } finally {
    await backend.close();
  }
}

async function writeSite(
  backend: Replica<Inspections>, site: DemoSite, { people }: Accounts,
): Promise<number> {
  const { id, name, organisation, roles } = site;
  const spaces = [siteSpace(id), ...months().map((month) => monthSpace(id, month))];
  const done = await backend.transact(spaces, { id, timeoutMs: TIMEOUT_MS }, (tx) => {
    const own = tx.in(siteSpace(id));
    own.site.put({ id, name, organisation });
    for (const role of roles) {
      own.member.put({ user: people[role].user, name: people[role].name, role });
    }
    let rows = 0;
    for (const month of months()) rows += writeMonth(tx.in(monthSpace(id, month)), site, month);
    return rows;
  });
  return done.kind === 'applied' ? done.result : 0;
}

/**
 * One inspection a day, from three months ago on. Those from yesterday on are still open. After
 * the 28th, the last two of the month stay open.
 */
function writeMonth(
  tx: Pick<Tx<Tables>, 'inspection' | 'answer'>, site: DemoSite, month: string,
): number {
  const now = today();
  const yesterday = Math.min(Number(now.slice(8)), DAYS) - 1;
  const first = month === addMonths(monthOf(now), 1 - MONTHS) ? Math.max(yesterday - 2, 1) : 1;
  const firstOpen = month === monthOf(now) ? yesterday : Infinity;
  let rows = 0;
  for (let day = first; day <= DAYS; day++) {
    const due = dayIn(month, day);
    const id = `${site.id}-${due}`;
    const { id: checklist, title, questions } = pick(CHECKLISTS, site.number + day);
    const state = day >= firstOpen ? 'open' : day >= firstOpen - 2 ? 'finished' : 'approved';
    const at = Date.parse(`${due}T15:00Z`);
    const approval = state === 'approved' ? { by: 'Manager', at } : null;
    tx.inspection.put({
      id, site: site.id, checklist, title, due, questions: questions.length, state, approval,
    });
    rows += 1;
    if (state === 'open') continue;
    for (const question of questions.keys()) {
      const isOk = (site.number * 5 + day * 7 + question) % 17 !== 0;
      const note = isOk ? '' : pick(NOTES, site.number + day + question);
      tx.answer.put({ id: answerId(id, question), inspection: id, question, isOk, note });
      rows += 1;
    }
  }
  return rows;
}

/** Gives each fault the picture that fits its note. */
async function addPhotos(backend: Replica<Inspections>, name: string): Promise<void> {
  const space = await backend.open(name);
  const waiting = { timeoutMs: TIMEOUT_MS };
  const faults = await space.read((tx) => tx.answer.all().filter(({ isOk }) => !isOk), waiting);
  const photos = await Promise.all(faults.map(async ({ inspection, question, note }) => {
    const picture = pick(PHOTOS, Math.max(NOTES.indexOf(note), 0));
    const bytes = await readFile(new URL(`../page/photos/${picture}.webp`, import.meta.url));
    const file = await files(space).add(bytes);
    return { id: `${inspection}-${question}`, inspection, file, type: 'image/webp' as const };
  }));
  await backend.transact([name], { id: 'photos', ...waiting }, (tx) => {
    for (const photo of photos) tx.in(name).photo.put(photo);
  });
  await Promise.all(photos.map(({ file }) => files(space).stored(file)));
}

/** Writes the organisations, and each user's list of sites. */
async function writeDirectories(
  backend: Replica<Inspections>, sites: readonly DemoSite[], { people }: Accounts,
): Promise<void> {
  const staff = Object.values(people);
  const spaces = [
    ...ORGANISATIONS.map(({ id }) => organisationSpace(id)),
    ...staff.map(({ user }) => homeSpace(user)),
  ];
  await backend.transact(spaces, { id: 'directories', timeoutMs: TIMEOUT_MS }, (tx) => {
    for (const organisation of ORGANISATIONS) {
      const own = tx.in(organisationSpace(organisation.id));
      own.organisation.put(organisation);
      for (const { user, name } of staff) own.staff.put({ user, name });
      for (const checklist of CHECKLISTS) own.checklist.put(checklist);
    }
    for (const { id, name, organisation, number, roles } of sites) {
      for (const role of roles) {
        const home = tx.in(homeSpace(people[role].user));
        home.mySite.put({ id, name, organisation, isKept: number <= INSPECTED_SITES });
      }
    }
  });
}

function pick<T>(list: readonly T[], index: number): T {
  const item = list[index % list.length];
  if (item === undefined) throw new Error('Cannot pick from an empty list.');
  return item;
}

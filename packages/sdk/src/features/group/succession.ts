/**
 * Primary-backup replication with a person as the view service: who is the primary of a group, and
 * who follows it. This file saves the views that a device meets (machine/views.ts decides about
 * them), and signs the next ones. take-over.ts has the steps before a deputy signs.
 *
 * The backup is asynchronous. A primary that waited for its deputy would stop whenever a phone
 * sleeps.
 *
 * A new history takes two writes: first to the primary's store, then to the record. Nobody hears of
 * the view before the second one. So a deputy that crashes in between is still the deputy. A
 * primary finds the view in its store, and completes the step (`recover`).
 */
import type { Done } from '../../drivers/storage/storage.js';
import { failed, succeeded } from '../../drivers/storage/store-queue.js';
import { replicaClosed } from '../../host/closing.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import { OxbowError, type SpaceId } from '../../protocol/index.js';
import type { PeerMachine } from '../peers/machine/peer-machine.js';
import type { Admission } from './admission.js';
import { afterDismissals, afterNaming, isDeputyIn } from './machine/deputies.js';
import type { GroupLink, LinkSuccession } from './machine/group-link.js';
import { selfOf, withViews, type GroupRecord } from './machine/record.js';
import { readView, signView, type Deputies, type SignedView, type View } from './machine/view.js';
import { viewsOf, withView, type Views } from './machine/views.js';
import type { SpaceImage, SpaceRights } from './primary-code.js';
import type { PrimaryRole, RunningPrimary } from './primary-role.js';
import { GROUP_SPACE, memberWith, type Roster } from './roster.js';
import { lacks, prepareTakeOver, type TakeOverOptions } from './take-over.js';

/** What this file needs of `DeviceGroupHost`. */
export interface SuccessionOwner {
  readonly record: GroupRecord | undefined;
  readonly roster: Roster;
  readonly role: PrimaryRole;
  readonly door: Admission | undefined;
  readonly links: ReadonlyMap<unknown, GroupLink>;
  readonly isLeaderTab: boolean;
  change(
    next: (record: GroupRecord | undefined) => GroupRecord | undefined, done: Done<void>,
  ): void;
  asPrimary<T>(done: Done<T>, task: (door: Admission) => void): void;
}

export interface SuccessionParts {
  readonly group: SuccessionOwner;
  readonly host: ReplicaHost;
  readonly peers: PeerMachine;
  /** 32 random hex digits. */
  readonly newId: () => string;
  /** Answers as soon as `look` finds something. `late`: the error if it does not. */
  readonly when: <T>(look: () => T | undefined, late: () => OxbowError, done: Done<T>) => void;
  readonly changed: () => void;
}

/** After a write has failed that no command waits for. */
const RETRY_MS = 2_000;

export class Succession implements LinkSuccession {
  readonly #parts: SuccessionParts;
  readonly #group: SuccessionOwner;
  #read: { readonly texts: GroupRecord['views']; readonly views: Views | undefined } | undefined;
  /** By id: views that were met, and are not on disk yet. */
  readonly #unsaved = new Map<string, SignedView>();
  /** A history that was begun since the store was opened cannot have lost commits. */
  #freshHistory: string | undefined;
  /** Set while this device is taking over. */
  #endTakeOver: Done<void> | undefined;
  #isDismissing = false;
  /** Spaces that are being opened, or could not be opened a moment ago. */
  readonly #opening = new Set<SpaceId>();

  constructor(parts: SuccessionParts) {
    this.#parts = parts;
    this.#group = parts.group;
  }

  /** As they are on disk. */
  get views(): Views | undefined {
    const texts = this.#group.record?.views;
    if (this.#read?.texts !== texts) this.#read = { texts, views: viewsOf(texts ?? []) };
    return this.#read?.views;
  }

  /** A primary stops as soon as it hears of its successor, even if it cannot save that. */
  get isDeposed(): boolean {
    const { views } = this;
    if (views === undefined || this.#unsaved.size === 0) return false;
    return [...this.#unsaved.values()].reduce(withView, views).own.view.history
      !== views.own.view.history;
  }

  /** Set while the group is split. */
  get split(): OxbowError | undefined {
    const [rival] = this.views?.rivals ?? [];
    return rival && new OxbowError('group-split', `The group is split: other devices follow a view of '${rival.view.primary.user}' that does not fit ours. Decide which side stays, and call endSplit() on its primary.`);
  }

  /** The view names this device, and the key has arrived. */
  get isDeputy(): boolean {
    const { groupSecret, isPrimary } = this.#group.record ?? {};
    return groupSecret !== undefined && isPrimary !== true;
  }

  /** On the deputy: the spaces of the group of which it has no copy. */
  get lacks(): readonly SpaceId[] {
    const history = this.views?.own.view.history;
    if (!this.isDeputy || history === undefined) return [];
    return this.#group.roster.spaces.filter((space) => lacks(this.#parts.host, space, history));
  }

  // ---- what the links tell and ask

  get copied(): number | undefined {
    return this.isDeputy ? this.#group.roster.spaces.length - this.lacks.length : undefined;
  }

  met(view: SignedView): void {
    const { id } = view.view;
    if (this.#unsaved.has(id)) return;
    const key = this.#group.record?.key;
    this.#unsaved.set(id, view);
    this.#insist(
      (record) => (record.key === key ? recordWith(record, view) : record),
      () => this.#unsaved.delete(id));
    this.#parts.changed();
  }

  changed(): void {
    this.#parts.changed();
  }

  gotKey(groupSecret: string): void {
    if (this.#group.record?.groupSecret === groupSecret) return;
    const key = this.#group.record?.key;
    this.#insist((record) => {
      if (record.key !== key) return record;
      // The view that names this device may still wait for the disk. The key is not sent again.
      const next = [...this.#unsaved.values()].reduce(recordWith, record);
      const view = viewsOf(next.views ?? [])?.own.view;
      return view && isDeputyIn(view, selfOf(record).device) ? { ...next, groupSecret } : record;
    }, () => {
      // A new deputy saves its before-images at the end of a turn.
      this.#parts.host.machine.endTurnSoon();
    });
  }

  /** Changes the record, and tries again for as long as the disk fails. */
  #insist(next: (record: GroupRecord) => GroupRecord, end?: () => void): void {
    this.#group.change((record) => record && next(record), (saved) => {
      if (saved.ok || !this.#group.isLeaderTab) {
        end?.();
        return this.#parts.changed();
      }
      this.#parts.host.config.clock.after(RETRY_MS, () => this.#insist(next, end));
    });
  }

  // ---- commands

  /** See `Group.nameDeputy`. */
  nameDeputy(user: string, done: Done<void>): void {
    this.#group.asPrimary(done, (door) => {
      const member = this.#group.roster.members.find((one) => one.user === user);
      if (member === undefined || !readsAll(member.spaces)) {
        return done(failed(new OxbowError('bad-argument', "The deputy must be a member who may read every space. Invite the user with { '*': 'rw' } first.")));
      }
      const linked = [...this.#group.links.values()].flatMap(({ device }) => device ?? [])
        .filter((device) => member.devices.includes(device));
      const device = linked.find((one) => one === this.views?.own.view.deputy?.device)
        ?? linked.pop();
      if (device === undefined) return done(failed(unreachable(user)));
      const awaitCopy: Done<void> = (named) => {
        if (!named.ok) return done(named);
        const { length } = this.#group.roster.spaces;
        const isReady = (): true | undefined => this.#hasCopied(device, length) || undefined;
        this.#parts.when(isReady, () => unreachable(user), (found) => {
          if (!found.ok) done(found);
          else this.#dismiss(door, length, done);
        });
      };
      door.listSpaces((listed) => {
        if (!listed.ok) return done(listed);
        this.#signDeputies(door, (view) => afterNaming(view, { user, device }), awaitCopy);
      });
    });
  }

  /** True if the device is the named deputy, and has the key and at least so many spaces. */
  #hasCopied(device: string, spaces: number): boolean {
    return [...this.#group.links.values()]
      .some((link) => link.device === device && (link.copied ?? -1) >= spaces);
  }

  /** `spaces`: how many the named deputy must have before the outgoing ones leave. */
  #afterDismissals(view: View, spaces: number): Deputies | undefined {
    return afterDismissals(view, {
      mayStay: (device) => readsAll(memberWith(this.#group.roster, device)?.spaces ?? {}),
      hasAll: (device) => this.#hasCopied(device, spaces),
    });
  }

  #dismiss(door: Admission, spaces: number, done: Done<void>): void {
    const view = this.views?.own.view;
    const isDue = view !== undefined && this.#afterDismissals(view, spaces) !== undefined;
    if (!isDue) return done(succeeded(undefined));
    this.#signDeputies(door, (newest) => this.#afterDismissals(newest, spaces), done);
  }

  #signDeputies(
    door: Admission, next: (view: View) => Deputies | undefined, done: Done<void>,
  ): void {
    this.#sign(door, ({ own: { view } }) => {
      const deputies = next(view);
      return deputies && { parents: [view], deputies };
    }, done);
  }

  /** See `Group.endSplit`. */
  endSplit(done: Done<void>): void {
    this.#group.asPrimary(done, (door) => {
      this.#sign(door, ({ own, rivals }) => (rivals.length === 0 ? undefined : {
        parents: [own, ...rivals].map(({ view }) => view), deputies: own.view,
      }), done);
    });
  }

  /** Signs a view in which primary and history stay. `next` returns undefined if none is needed. */
  #sign(
    door: Admission,
    next: (views: Views) => { parents: readonly View[]; deputies: Deputies } | undefined,
    done: Done<void>,
  ): void {
    let isOurs = false;
    this.#group.change((record) => {
      const views = viewsOf(record?.views ?? []);
      isOurs = record?.isPrimary === true && record.history === door.history && !this.isDeposed;
      const plan = views && isOurs ? next(views) : undefined;
      if (record === undefined || plan === undefined) return record;
      const { parents, deputies: { deputy, outgoing } } = plan;
      const id = this.#parts.newId();
      const view = { id, history: door.history, primary: selfOf(record), deputy, outgoing };
      return recordWith(record, signView(parents, view, (text) => door.sign(text)));
    }, (saved) => done(!saved.ok || isOurs ? saved : failed(replaced())));
  }

  /** See `Group.takeOver`. */
  takeOver(options: TakeOverOptions, done: Done<void>): void {
    const { host, peers } = this.#parts;
    const parent = this.views?.own.view;
    const isLost = LOST.includes(this.#group.role.error?.code);
    if (parent === undefined || !(this.isDeputy || isLost) || this.#endTakeOver) {
      return done(failed(notDeputy()));
    }
    const end: Done<void> = (result) => {
      if (this.#endTakeOver !== end) return;
      this.#endTakeOver = undefined;
      if (!result.ok) done(result);
      else this.#group.asPrimary(done, (door) => door.enrol(done));
    };
    this.#endTakeOver = end;
    prepareTakeOver({
      host, peers, history: parent.history, force: options.force === true,
      listed: () => this.#group.roster.spaces,
      isListComplete: !isLost || parent.deputy !== undefined,
    }, (prepared) => {
      if (!prepared.ok) return end(prepared);
      if (this.#endTakeOver !== end) return;
      this.#beginHistory(parent, isLost ? parent : {}, prepared.value, end);
    });
  }

  /**
   * A device has commits that the server lacks, so a power failure has taken them back. In a new
   * history, their authors find them in `conflicts`. A member that only claims to be ahead causes
   * this at most once for each start of the page.
   */
  onAhead({ history }: RunningPrimary): void {
    const parent = this.views?.own.view;
    if (parent?.history !== history || history === this.#freshHistory) return;
    this.#freshHistory = history;
    this.#beginHistory(parent, parent, undefined, (begun) => {
      if (begun.ok) return;
      // The device that is ahead comes again.
      this.#freshHistory = undefined;
      this.#parts.host.machine.report(begun.error);
    });
  }

  /** `copy`: gives the spaces for the store, or the reason not to go on. Default: they stay. */
  #beginHistory(
    parent: View, { deputy, outgoing }: Deputies,
    copy: (() => readonly SpaceImage[] | OxbowError) | undefined, done: Done<void>,
  ): void {
    const isOutdated = (): boolean =>
      this.views?.own.view.id !== parent.id || this.isDeposed || !this.#group.isLeaderTab;
    this.#group.role.lend(({ code, store }, giveBack) => {
      const end: Done<void> = (result) => {
        giveBack();
        done(result);
      };
      const { record } = this.#group;
      if (record?.groupSecret === undefined || isOutdated()) return end(failed(notDeputy()));
      const spaces = copy?.();
      if (spaces instanceof OxbowError) return end(failed(spaces));
      const key = code.keyOf(record.groupSecret);
      const history = this.#parts.newId();
      const made = { id: history, history, primary: selfOf(record), deputy, outgoing };
      const view = signView([parent], made, (text) => key.sign(text));
      store.begin({ history, spaces, note: JSON.stringify(view.signed) }, (begun) => {
        if (!begun.ok) return end(begun);
        this.#freshHistory = history;
        this.#follow(view, end);
      });
    }, (error) => done(failed(error)));
  }

  /** Saves a view of our own. If the primary has signed a later one meanwhile, ours is dropped. */
  #follow(view: SignedView, done: Done<void>): void {
    this.#group.change((record) => {
      const next = record && recordWith(record, view);
      return next?.history === view.view.history ? next : record;
    }, (saved) => {
      const isFollowed = this.#group.record?.history === view.view.history;
      done(!saved.ok || isFollowed ? saved : failed(notDeputy()));
    });
  }

  /** The store has another history than the record. `note`: the one that came with that history. */
  recover(note: string | undefined, done: (isRecovered: boolean) => void): void {
    if (note === undefined) return done(false);
    // reason: `#beginHistory` has written the note.
    const view = readView(JSON.parse(note) as SignedView['signed']);
    const { views } = this;
    if (views === undefined || withView(views, view).own !== view) return done(false);
    this.#follow(view, ({ ok }) => done(ok));
  }

  // ---- keeping up

  /** Call it after each change. */
  keepUp(): void {
    // A closed replica never ends its snapshot.
    if (!this.#group.isLeaderTab) return this.#endTakeOver?.(failed(replicaClosed()));
    const { door, roster } = this.#group;
    if (this.isDeputy) for (const space of roster.spaces) this.#open(space);
    const view = this.views?.own.view;
    if (door === undefined || view?.deputy === undefined) return;
    door.listSpaces();
    const { length } = roster.spaces;
    if (this.#isDismissing || this.#afterDismissals(view, length) === undefined) return;
    this.#isDismissing = true;
    this.#dismiss(door, length, ({ ok }) => {
      this.#parts.host.config.clock.after(ok ? 0 : RETRY_MS, () => {
        this.#isDismissing = false;
        this.#parts.changed();
      });
    });
  }

  #open(space: SpaceId): void {
    const { host, changed } = this.#parts;
    if (host.isAsked(space) || this.#opening.has(space)) return;
    this.#opening.add(space);
    // The replica may be in the middle of a turn.
    host.config.clock.soon(() => host.open(space, (opened) => {
      if (!opened.ok && !host.isClosed) host.machine.report(opened.error);
      host.config.clock.after(opened.ok ? 0 : RETRY_MS, () => {
        this.#opening.delete(space);
        changed();
      });
    }, 'call'));
  }
}

/** The errors of a primary whose store no longer has the group. */
const LOST: readonly (string | undefined)[] = ['primary-lost', 'primary-damaged'];

/** A device that joins takes the first view that it meets. */
function recordWith(record: GroupRecord, met: SignedView): GroupRecord {
  const views = viewsOf(record.views ?? []);
  return withViews(record, views === undefined ? { own: met, rivals: [] } : withView(views, met));
}

/** `.group` is readable for every member. */
const readsAll = (spaces: SpaceRights): boolean => '*' in spaces && Object.entries(spaces)
  .every(([pattern, right]) => pattern === GROUP_SPACE || (right !== 'w' && right !== 'ask'));

const unreachable = (user: string): OxbowError => new OxbowError(
  'deputy-unreachable',
  `No device of '${user}' has got the key and all spaces. Connect it directly with the primary, and name the deputy again.`,
);

const notDeputy = (): OxbowError => new OxbowError(
  'not-deputy',
  'This device is not the deputy of its group, or is taking over already. Take over on the device that the primary has named last.',
);

const replaced = (): OxbowError =>
  new OxbowError('group-not-primary', 'Another device has become the primary. Do this there.');

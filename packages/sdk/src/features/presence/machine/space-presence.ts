/**
 * Presence in one space, as one tab sees it. It sends the values of this browser's tabs on every
 * way that there is, and merges what comes back into one list with one entry for each tab. In the
 * leader tab it also serves that list to the other tabs, as a server does.
 */
import { OxbowError, type ReplicaId, type SpaceId } from '../../../protocol/index.js';
import {
  entryKey, type OthersFrame, type PresenceFrame, type TabEntry, type TabValue,
} from '../../../protocol/presence/frames.js';
import { graceMs } from '../../../protocol/presence/limits.js';
import { PresenceTable, type PresenceListener } from '../../../protocol/presence/table.js';
import type { MemberLinks } from '../../../replica/links/member-links.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import type { LinkId } from '../../../replica/primitives/outputs.js';
import type { OpenSpace } from '../../../replica/space/open-space.js';
import { Gossip } from './gossip.js';
import type { Heard } from './heard.js';
import { Subscription } from './subscription.js';

/** Called with the entries of all other tabs, by key, and the number of those not listed. */
export type Watcher = (entries: ReadonlyMap<string, TabEntry>, more: number) => void;

interface ServedTab extends PresenceListener {
  tabs: readonly TabValue[];
}

export class SpacePresence {
  /** Undefined: the app does not use `peers()`. */
  readonly gossip: Gossip | undefined;
  readonly #machine: ReplicaMachine;
  readonly #space: SpaceId;
  #watcher: Watcher | undefined;
  #value: string | undefined;
  readonly #served = new Map<LinkId, ServedTab>();
  readonly #table: PresenceTable;
  /** The values of this tab and of those that it serves. Undefined: they must be collected anew. */
  #tabs: readonly TabValue[] | undefined;
  readonly #subscriptions = new Map<LinkId, Subscription>();
  /** The entries of lost lists. A new leader begins with none, and the app should not flicker. */
  readonly #fading = new Map<string, Heard>();
  #fadedMs = 0;
  #isChanged = false;
  /** Our replica id at the last merge. It decides which entry is this tab's own. */
  #mergedAs: ReplicaId | undefined;

  constructor(machine: ReplicaMachine, space: SpaceId, members: MemberLinks | undefined) {
    this.#machine = machine;
    this.#space = space;
    this.#table = new PresenceTable(space);
    const changed = (): void => {
      this.#isChanged = true;
    };
    this.gossip = members && new Gossip({ space, members, machine, changed });
  }

  get isWatched(): boolean {
    return this.#watcher !== undefined;
  }

  get deadlineMs(): number {
    let next = Math.min(
      this.#table.dueMs, this.gossip?.deadlineMs ?? Infinity,
      this.#fading.size > 0 ? this.#fadedMs : Infinity,
    );
    for (const { deadlineMs } of this.#subscriptions.values()) next = Math.min(next, deadlineMs);
    return next;
  }

  /** Without a watcher this tab neither listens nor has an entry. */
  watch(watcher: Watcher | undefined, value: string | undefined): void {
    this.#isChanged ||= watcher !== this.#watcher || this.#served.size > 0;
    this.#watcher = watcher;
    this.#value = value;
    this.#tabs = undefined;
    this.#machine.endTurnSoon();
  }

  /** A frame of a tab that this one serves. */
  onPresence(link: LinkId, { tabs, read, has }: PresenceFrame): void {
    if (tabs === undefined) return this.#endServing(link);
    const served = this.#served.get(link)
      ?? { tabs: [], send: (frame: string) => this.#machine.out.send(link, frame) };
    if (!this.#served.has(link) || JSON.stringify(tabs) !== JSON.stringify(served.tabs)) {
      this.#tabs = undefined;
      this.#isChanged = true;
    }
    served.tabs = tabs;
    this.#served.set(link, served);
    this.#table.listen(served, read, has);
  }

  /** A frame of a server, or of the leader tab. */
  onOthers(link: LinkId, frame: OthersFrame, chars: number): void {
    const { now, spaces } = this.#machine;
    const subscription = this.#subscriptions.get(link);
    const open = spaces.get(this.#space);
    if (subscription === undefined || open === undefined) return;
    this.#isChanged = true;
    if ('code' in frame) {
      subscription.onRefused(now);
      return this.#machine.report(new OxbowError(
        frame.code,
        `The server leaves this device out of the presence of '${this.#space}' for a while. ` +
          'Show smaller values, or in fewer spaces.',
      ));
    }
    const hadList = subscription.hasList;
    const { profile, isLeaderTab } = open.replica;
    const isOurs = ([replica, tabNumber]: TabEntry): boolean =>
      replica === profile && (isLeaderTab || tabNumber === open.tabNumber);
    subscription.onList(frame, chars, isOurs, now);
    for (const key of this.#fading.keys()) {
      if (subscription.listed.has(key)) this.#fading.delete(key);
    }
    // The other clients need about as long as we did to find the new leader.
    if (!hadList && subscription.hasList) this.#fadedMs = now + graceMs;
  }

  endTurn(open: OpenSpace): void {
    const { now } = this.#machine;
    const companion = this.#machine.extension('tabs');
    for (const link of this.#served.keys()) {
      if (!companion?.serves(link, this.#space)) this.#endServing(link);
    }
    const tabs = (this.#tabs ??= this.#collectTabs(open));
    this.#subscribe(this.isWatched || this.#served.size > 0 ? tabs : undefined, open);
    const hasLostRight = open.forbidden !== undefined && open.right.value === undefined;
    if (this.#fading.size > 0 && (now >= this.#fadedMs || hasLostRight)) {
      this.#fading.clear();
      this.#isChanged = true;
    }
    this.gossip?.endTurn(open.replica.profile, tabs);
    if (this.#isChanged || this.#mergedAs !== open.replica.profile) this.#merge(open, tabs);
    this.#table.flush(now);
  }

  #endServing(link: LinkId): void {
    const served = this.#served.get(link);
    if (served === undefined) return;
    this.#served.delete(link);
    this.#table.forget(served);
    this.#tabs = undefined;
    this.#isChanged = true;
  }

  #collectTabs({ tabNumber }: OpenSpace): readonly TabValue[] {
    const tabs = new Map([...this.#served.values()].flatMap((served) => served.tabs));
    if (this.#value !== undefined) tabs.set(tabNumber, this.#value);
    return [...tabs];
  }

  /** Begins anew on each link on which the space was opened anew. */
  #subscribe(tabs: readonly TabValue[] | undefined, { tabNumber }: OpenSpace): void {
    const { syncLinks, sessions, out, now } = this.#machine;
    for (const [link, { round, listed }] of this.#subscriptions) {
      if (syncLinks.get(link)?.servedRound(this.#space) === round) continue;
      this.#subscriptions.delete(link);
      for (const [key, one] of listed) if (!one.isOurs) this.#fading.set(key, one);
      if (listed.size > 0) this.#fadedMs = now + graceMs;
      this.#isChanged = true;
    }
    for (const [link, peer] of syncLinks) {
      const round = peer.servedRound(this.#space);
      if (round === undefined || tabs === undefined || this.#subscriptions.has(link)) continue;
      if (sessions.byLink(link)?.has('presence') !== true) continue;
      const send = (frame: string): void => out.send(link, frame);
      this.#subscriptions.set(link, new Subscription(this.#space, round, send));
    }
    for (const subscription of this.#subscriptions.values()) {
      subscription.endTurn(tabs, tabNumber, now);
    }
  }

  #merge(
    { tabNumber: ownNumber, replica: { profile } }: OpenSpace, tabs: readonly TabValue[],
  ): void {
    this.#isChanged = false;
    this.#mergedAs = profile;
    const { user } = this.#machine;
    const ownKey = entryKey([profile, ownNumber, user, '']);
    const heard = [...this.#fading.values(), ...this.gossip?.heard ?? []];
    let more = 0;
    for (const subscription of this.#subscriptions.values()) {
      // The leader tab may have listed this tab under a new replica id before this tab took it.
      const others = [...subscription.listed.values()]
        .filter(({ isOurs, entry }) => !isOurs && entryKey(entry) !== ownKey);
      const oursUnlisted = Math.max(0, tabs.length - (subscription.listed.size - others.length));
      more = Math.max(more, subscription.more - oursUnlisted);
      heard.push(...others);
    }
    const entries = new Map<string, TabEntry>();
    for (const { entry } of heard.sort((a, b) => a.heardMs - b.heardMs)) {
      entries.set(entryKey(entry), entry);
    }
    for (const [tabNumber, value] of tabs) {
      const entry: TabEntry = [profile, tabNumber, user, value];
      entries.set(entryKey(entry), entry);
    }
    if (this.#served.size > 0) this.#table.replace(entries, more);
    entries.delete(ownKey);
    this.#watcher?.(entries, more);
  }
}

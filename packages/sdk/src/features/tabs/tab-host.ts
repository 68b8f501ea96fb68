/**
 * Runs the replica of one tab. One tab of a browser profile, the leader tab, has the disk and the
 * network, and the others reach both through it. While the app runs, another tab can become the
 * leader tab. The replica's state machine, its spaces and everything that the app uses stay the
 * same. Two more state machines decide (features/tabs/machine/election.ts,
 * features/tabs/machine/tab-machine.ts). This file connects them with the locks, the channel and
 * the store.
 *
 * A page starts like this:
 *
 * 1. `start`: the tab takes the lock of a free number. Each tab numbers its own updates.
 * 2. `#newElection`: it waits for the lock of the leader tab, and asks whether there is a leader
 *    tab.
 * 3. If it gets the lock, it opens the store (`#rise`), reads the profile and starts the replica's
 *   state machine on the disk (`#useTaken`). If a leader tab answers first, the state machine
 *   starts without a disk, and with a link to the leader tab (`#heard`).
 * 4. `#startedWith`: `openReplica` goes on. Spaces come from the disk or from the leader tab
 *    (`bring`).
 */
import { takeOver, tryWriting } from '../../drivers/storage/fenced-store.js';
import { failed, storeDeleted, succeeded } from '../../drivers/storage/store-queue.js';
import { lockName, type TabChannel, type TabDriver } from './tab-driver.js';
import type { Done, Storage, Store } from '../../drivers/storage/storage.js';
import type { Transport } from '../../drivers/transport/transport.js';
import type { AppDefinition } from '../../model/index.js';
import { OxbowError, type SpaceId } from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import type { LinkId, PersistOp, Token } from '../../replica/primitives/outputs.js';
import type { Stall } from '../../replica/primitives/stall.js';
import { Election } from './machine/election.js';
import { readSpace, type SpaceReading } from '../../replica/disk/layout-reading.js';
import type { SpaceFacts } from '../../replica/health.js';
import type { MachineConfig } from '../../replica/machine.js';
import type { Profile } from '../../replica/disk/profile.js';
import type { SpaceReplica } from '../../replica/space/space.js';
import type { StoredRecords } from '../../replica/disk/store-keys.js';
import { TabMachine } from './machine/tab-machine.js';
import { refusalOfLeaderTab, suitsServerBetter, type TabMessage } from './machine/tab-message.js';
import type { HostConfig } from '../../host/host-config.js';
import { tooManySpaces } from '../../host/host-errors.js';
import { ReplicaHost } from '../../host/replica-host.js';
import { closeUnsaved, replicaClosed } from '../../host/closing.js';
import { loaded } from '../../host/on-demand.js';
import { patience, storeSilent } from '../../host/patience.js';
import {
  caught, orFail, readStoredProfile, refusalOf, type Result,
} from '../../host/stored-profile.js';
import { readStoredSpace } from '../../host/stored-space.js';
import { BorrowedRows } from './borrowed-rows.js';
import { TabWire, type FarEnd } from './tab-wire.js';

const noLocks = (): OxbowError => new OxbowError(
  'store-unavailable', 'This page is not allowed to use Web Locks. Allow storage for this site.',
);
const tabNumberTaken = (): OxbowError => new OxbowError(
  'store-in-use', 'Another tab has taken the place of this one. Reload it once it has synced.',
);
const NOT_SAVED: Stall = {
  code: 'leader-tab-silent',
  message: 'No tab is saving the changes of this one. Keep it open, and close the other tabs.',
};

type SharedStorage = Storage & Required<Pick<Storage, 'share' | 'sharedName'>>;

export class TabHost<A extends AppDefinition = AppDefinition> extends ReplicaHost<A> {
  /** Without the one to the leader tab, which cuts a tab's link if the tab opens another one. */
  readonly serverTransports: readonly Transport[];
  readonly #driver: TabDriver;
  readonly #storage: SharedStorage;
  readonly #election: Election;
  readonly #wire: TabWire;
  readonly #rows: BorrowedRows<A>;
  /** The links that other tabs have opened to this one. */
  readonly #ends = new Map<LinkId, FarEnd>();
  readonly #tabWatches = new Map<LinkId, () => void>();
  readonly #letGo: (() => void)[] = [];
  #leaveLead: (() => void) | undefined;
  /**
   * The callback of the inspector in this tab. It gets the description of the links and the store
   * that the tab with the disk has sent.
   */
  #seen: ((view: unknown) => void) | undefined;
  #tabs: TabMachine<A> | undefined;
  /** The calls of `forget` that wait for the leader tab's answer. */
  readonly #forgetting = new Map<number, Done<void>>();
  #started: Done<void> | undefined;
  /**
   * Counts how often this tab has taken over the disk or lost it. Work that began before such a
   * change is outdated, and its results are ignored.
   */
  #turn = 0;
  #isLeading = false;
  /**
   * How many unsynced updates the last leader tab has counted in the whole store. A tab that takes
   * over the store keeps this number until it has counted them itself.
   */
  #toldUnsynced = 0;
  /** What was reported when this tab could not take over the store. */
  #riseFailure: Stall | undefined;
  /**
   * For how many ticks each of `awaitedSaves` has waited. The election's count is no substitute,
   * because it starts again whenever this tab waits for something else, even if nothing was saved.
   */
  #saveTicks = new Map<string, number>();
  #closing: ((error: OxbowError | undefined) => void) | undefined;
  /** The callback of `close` while this tab has the disk and saves the last changes. */
  #ending: ((error: OxbowError | undefined) => void) | undefined;

  constructor(config: HostConfig<A>, driver: TabDriver, storage: SharedStorage) {
    const late: { wire?: TabWire; election?: Election } = {};
    // The transport that leads to the tab with the disk.
    const toLeaderTab: Transport = {
      name: 'tabs',
      connect: (events) =>
        late.wire?.connect(late.election?.tabNumber ?? 0, events) ?? (() => undefined),
    };
    super({ ...config, transports: [...config.transports, toLeaderTab] });
    this.serverTransports = config.transports;
    this.#driver = driver;
    this.#storage = storage;
    this.#rows = new BorrowedRows(this, storage);
    this.#election = late.election = this.#newElection();
    this.#wire = late.wire = this.#newWire();
  }

  // ---- the start, in this order

  override start(done: Done<void>): void {
    this.phase = 'starting';
    this.#started = done;
    this.#election.start();
  }

  #newElection(): Election {
    const name = (what: string): string => lockName(this.#storage.sharedName, what);
    return new Election({
      holdTabNumber: (tabNumber) => {
        // Remember at once how to give up the lock. The user may leave the page before the lock is
        // held, and then no event may come any more.
        this.#letGo.push(this.#driver.lock(name(`seat:${tabNumber}`), 'at-once', {
          held: () => {
            if (this.#watchesTabs) {
              this.#letGo.push(this.#whenAliveLock(tabNumber, () => undefined));
            }
            this.#election.tabNumberHeld();
            this.#watchState(name('front'));
          },
          taken: () => this.#election.tabNumberTaken(),
          lost: () => (this.#election.hasTabNumber ? this.#tabNumberLost() : this.#startAlone()),
        }));
      },
      queueForLead: () => this.#askForLead(name('lead'), 'queue'),
      stealLead: () => this.#askForLead(name('lead'), 'steal'),
      leaveLead: () => {
        this.#leaveLead?.();
        this.#leaveLead = undefined;
      },
      rise: () => this.#rise(),
      fall: () => this.#fall(),
      seek: () => this.#wire.seek(),
      failed: (error) => this.#startedWith(failed(error)),
      tickIn: (ms) => this.config.clock.after(ms, () => this.#tick()),
      frontTickIn: (ms) => this.config.clock.after(ms, () => this.#election.frontTick()),
      tryStore: () => tryWriting(this.#storage, () => this.#election.storeWorks()),
    });
  }

  #tick(): void {
    if (this.phase === 'closed') return;
    const whyUnsaved = this.#whyUnsaved;
    const saves = this.#tabs?.awaitedSaves ?? [];
    this.#saveTicks = new Map(saves.map((save) => [save, (this.#saveTicks.get(save) ?? -1) + 1]));
    const status = this.#tabs?.status;
    const suitsBetter = status && suitsServerBetter(this.config.app.version, status);
    this.#election.tick(this.#tabs?.awaitedWork ?? ['the start'], suitsBetter);
    if (whyUnsaved !== this.#whyUnsaved) this.machine.onHealth();
  }

  /** What is reported when this tab gets or loses the disk stays so until it is really saved. */
  #markOverdue(): void {
    for (const save of this.#tabs?.awaitedSaves ?? []) {
      this.#saveTicks.set(save, limits.tabOverdueTicks);
    }
  }

  #watchState(frontLock: string): void {
    let release: (() => void) | undefined;
    const leave = (): void => {
      release?.();
      this.#election.setInFront(false);
    };
    const held = (): void => this.#election.setInFront(true);
    const stop = this.#driver.watchState?.((state) => {
      leave();
      this.#election.setFrozen(state === 'frozen');
      if (state !== 'visible') return;
      release = this.#driver.lock(frontLock, 'queue', { held, taken: leave, lost: leave });
    });
    if (stop !== undefined) this.#letGo.push(stop, leave);
  }

  #askForLead(name: string, how: 'queue' | 'steal'): void {
    this.#leaveLead?.();
    this.#leaveLead = this.#driver.lock(name, how, {
      held: () => this.#election.leadHeld(),
      taken: () => undefined,
      lost: () => this.#election.leadLost(),
    });
  }

  #rise(): void {
    const turn = ++this.#turn;
    this.#wire.rising();
    const risen: Done<Store> = (opened) => {
      stop();
      const isVoid = turn !== this.#turn || this.phase === 'closed';
      if (isVoid) return opened.ok ? opened.value.close(() => undefined) : undefined;
      if (opened.ok) return this.#useTaken(opened.value, turn);
      const { error } = opened;
      if (error.code !== 'store-unavailable' || this.config.fallbackToMemory === false) {
        return this.#cannotRise(error);
      }
      // The store may still open later. Ignore it then.
      const next = ++this.#turn;
      this.#tabs?.giveUpStore();
      this.goOnInMemory(error, (store) => this.#useTaken(store, next));
    };
    const stop = patience(this.config.clock, limits.storeReadTicks, () =>
      risen(failed(storeSilent('store-unavailable'))));
    takeOver(this.#storage, risen);
  }

  #useTaken(store: Store, turn: number): void {
    readStoredProfile(store, this.config, this.inTime((profile) => {
      if (turn !== this.#turn || this.phase === 'closed') return store.close(() => undefined);
      if (!profile.ok) {
        store.close(() => undefined);
        return this.#cannotRise(profile.error);
      }
      if (this.phase === 'running') return this.#readOpen(store, turn, profile.value);
      this.watch(store);
      this.#runOrEnd(profile.value, store);
      this.#risen();
    }));
  }

  /** If the machine cannot be made, the start fails, and the store is left to other tabs. */
  #runOrEnd(profile: Profile | undefined, store?: Store): void {
    orFail(() => this.run(profile), (error) => {
      this.phase = 'starting';
      store?.close(() => undefined);
      this.#cannotRise(error);
    });
  }

  #risen(): void {
    this.#isLeading = true;
    this.#riseFailure = undefined;
    if (this.#whyUnsaved) this.#markOverdue();
    this.#election.risen();
    this.#announce();
    for (const space of this.waiting.keys()) this.bring(space);
    this.openUnsettled(() => {
      if (this.#isLeading && this.#toldUnsynced > 0) {
        this.#toldUnsynced = 0;
        this.machine.onHealth();
      }
      this.#startedWith(succeeded(undefined));
    });
    this.#pursueClose();
  }

  #heard(tab: string, profile: Profile | undefined, unsynced = 0): void {
    this.#election.heard(tab);
    if (profile === undefined || !this.#election.hasTabNumber || this.#isLeading) return;
    if (this.phase === 'starting' && this.#election.phase === 'tab') {
      const refusal = refusalOf(profile, this.config);
      if (refusal !== undefined) return this.#cannotRise(refusal);
      this.#toldUnsynced = unsynced;
      this.#runOrEnd(profile);
      this.machine.goOnline(this.now);
      this.#startedWith(succeeded(undefined));
    } else if (this.phase === 'running' && this.#election.phase === 'tab') {
      this.machine.hurry(this.now);
    }
  }

  #startedWith(result: Result<void>): void {
    const done = this.#started;
    this.#started = undefined;
    if (!result.ok) this.phase = 'closed';
    done?.(result);
  }

  /**
   * The page gets no locks, because the user blocks storage for this site. So it has nothing to
   * share with other tabs, and runs alone.
   */
  #startAlone(): void {
    if (this.config.fallbackToMemory === false) return this.#startedWith(failed(noLocks()));
    this.goOnInMemory(noLocks(), (store) => this.#useTaken(store, this.#turn));
  }

  /**
   * This tab cannot take over the store. Until it or another tab can, it goes on with what it has
   * in memory, and tries again.
   */
  #cannotRise(error: OxbowError): void {
    this.#turn++;
    if (this.phase === 'starting') {
      this.#leave();
      return this.#startedWith(failed(error));
    }
    if (error.code !== this.#riseFailure?.code) this.config.onReport?.(error);
    this.#riseFailure = { code: error.code, message: error.message };
    this.#election.notRisen();
  }

  // ---- another tab becomes the leader tab, or this one

  /** This tab has taken over the disk, which has these records of the open spaces. */
  #useRecords(found: ReadonlyMap<SpaceId, StoredRecords>): void {
    const { machine } = this;
    const others = machine.extensions.filter((extension) => extension !== this.#tabs);
    machine.turn(this.now, () => {
      for (const [space, stored] of found) {
        const open = machine.spaces.get(space);
        open?.right.takeOver(stored.meta, open.replica.insides.state.isDropped);
        for (const one of others) one.onOpened?.(space, stored);
      }
    });
  }

  /** Reads the stored data of the spaces that are open here, one after the other. */
  #readOpen(store: Store, turn: number, profile: Profile | undefined): void {
    const readings = new Map<SpaceId, SpaceReading>();
    const found = new Map<SpaceId, StoredRecords>();
    const next = (): void => {
      const space = this.machine.spaceIds.find((open) => !readings.has(open));
      if (space === undefined) {
        this.#takeOver(store, profile, readings);
        return this.#useRecords(found);
      }
      readStoredSpace(store, space, this.inTime((read) => {
        if (turn !== this.#turn || this.phase === 'closed') return store.close(() => undefined);
        const reading = read.ok
          ? caught(() => readSpace(space, read.value, this.machine))
          : read;
        if (!reading.ok) {
          store.close(() => undefined);
          return this.#cannotRise(reading.error);
        }
        readings.set(space, reading.value);
        if (read.ok) found.set(space, read.value);
        next();
      }));
    };
    next();
  }

  #takeOver(
    store: Store, profile: Profile | undefined, readings: ReadonlyMap<SpaceId, SpaceReading>,
  ): void {
    this.watch(store);
    this.#tabs?.becomeLeaderTab(profile, readings, this.now);
    this.#risen();
  }

  #fall(): void {
    this.#turn++;
    const { store } = this;
    if (this.#tabs !== undefined) {
      this.#toldUnsynced = this.unshared.unsynced;
      if (this.storage.failing) this.#markOverdue();
    }
    this.store = undefined;
    this.#isLeading = false;
    store?.close(() => undefined);
    if (this.phase === 'closing') {
      this.abandonClose();
      this.#closing = this.#ending;
    }
    if (this.phase !== 'running') return;
    this.#tabs?.becomeFollower(this.now);
    for (const space of this.waiting.keys()) {
      if (this.isAsked(space)) this.bring(space);
      else this.waiting.delete(space);
    }
    this.maybeEndFirst();
  }

  #tabNumberLost(): void {
    if (this.phase !== 'running') return;
    if (this.#isLeading) return this.leaveStore(tabNumberTaken());
    this.#leaveOthers();
    this.disown();
    const turn = ++this.#turn;
    this.goOnInMemory(tabNumberTaken(), (store) => this.#useTaken(store, turn));
  }

  /** Leaves the group of tabs: ends each link to another tab and releases the locks. */
  #leaveOthers(): void {
    // Do this before the channel is closed, because a closed channel throws.
    for (const link of this.#ends.keys()) {
      this.cut(link, 'another tab keeps the disk');
      this.machine.linkClosed(link, '', this.now);
    }
    this.#leave();
  }

  override isStillOurs(store: Store, written: Result<void>): boolean {
    if (this.phase === 'asleep') return super.isStillOurs(store, written);
    if (this.store !== store) return false;
    const isOvertaken = !written.ok && written.error.code === 'store-overtaken';
    if (isOvertaken) this.#election.leadLost();
    return !isOvertaken;
  }

  protected override leaveStore(error: OxbowError): void {
    if (error.code === 'store-in-use') this.#leaveOthers();
    super.leaveStore(error);
  }

  /** If another tab has the disk, there is nothing to write here, and the write counts as done. */
  protected override persist(ops: readonly PersistOp[], token: Token): void {
    if (this.store !== undefined || this.phase === 'asleep') return super.persist(ops, token);
    this.config.clock.soon(() => {
      if (this.phase !== 'closed') this.machine.persisted(token, this.now);
    });
  }

  // ---- spaces

  protected override opened(space: SpaceId): SpaceReplica<A> | undefined {
    return this.#tabs?.isReady(space) === true ? super.opened(space) : undefined;
  }

  protected override hasRoomFor(space: SpaceId): boolean {
    return super.hasRoomFor(space, this.#tabs?.askedByOthers);
  }

  /** Another tab wants a space that is not open here. */
  #wantForOther(space: SpaceId): void {
    if (!this.hasRoomFor(space)) return this.#tabs?.refuse(space, tooManySpaces());
    this.want(space, (opened) => {
      if (!opened.ok) this.#tabs?.refuse(space, opened.error);
    });
  }

  /**
   * Gets a space from the disk, or from the tab that has the disk. If neither is possible at the
   * moment, the space comes later.
   */
  protected override bring(space: SpaceId): void {
    if (!this.#isLeading) {
      if (this.machine.space(space) !== undefined) return;
      return this.#rows.read(space, (borrowed) => {
        // A tab that leads by now reads the space itself.
        const isWanted = this.phase === 'running' && !this.#isLeading && this.waiting.has(space);
        if (isWanted) this.#tabs?.open(space, this.now, borrowed);
      });
    }
    if (this.machine.space(space) !== undefined) return this.#ready(space);
    const turn = this.#turn;
    this.readSpace(space, (read) => {
      if (turn === this.#turn && this.phase !== 'closed') {
        this.answer(space, this.openRead(space, read));
      }
    });
  }

  #ready(space: SpaceId): void {
    const replica = this.machine.space(space);
    // The app may write as soon as it has the space. So answer after the present work is done.
    this.config.clock.soon(() => {
      if (replica !== undefined) this.answer(space, succeeded(replica));
    });
  }

  override get isLeaderTab(): boolean {
    return this.#isLeading && super.isLeaderTab;
  }

  override takeLead(): void {
    this.#election.takeLead();
  }

  override isAskedElsewhere(space: SpaceId): boolean {
    return this.#tabs?.isWanted(space) === true;
  }

  override forgetElsewhere(space: SpaceId, done: Done<void>): () => void {
    const id = this.machine.nextNumber();
    this.#forgetting.set(id, done);
    this.#wire.message({ kind: 'forget', space, id });
    return () => void this.#forgetting.delete(id);
  }

  #forgetForOther(far: FarEnd, { space, id }: Extract<TabMessage, { kind: 'forget' }>): void {
    // Until that code is loaded there is no answer, and the other tab asks again.
    this.machine.extension('stored-spaces')?.forget(space, (result) => {
      // If this tab is no longer the leader tab, the other tab asks the next one.
      if (!this.#isLeading || this.phase !== 'running') return;
      if (result.ok) return far.message({ kind: 'forgotten', id });
      const { code, message } = result.error;
      far.message({ kind: 'forgotten', id, refusal: { code, message } });
    });
  }

  // ---- links between the tabs

  protected override companion(): MachineConfig<A>['companion'] {
    return (machine) => {
      this.#tabs = new TabMachine<A>({
        machine, tabNumber: this.#election.tabNumber, isLeaderTab: this.store !== undefined,
        toLeaderTab: this.config.transports.length - 1,
        out: {
          message: (link, message) => this.#message(link, message),
          want: (space) => this.#wantForOther(space),
          refused: (space, { code, message }) =>
            this.answer(space, failed(new OxbowError(code, message))),
          ready: (space) => this.#ready(space),
          online: (isOnline) => this.#tabs?.setOnline(isOnline, this.now),
          unsynced: () => this.unshared.unsynced,
          unfinished: () => this.unfinished,
          storage: () => {
            const { kind, condition, failing, loss, evicted } = this.#leadersStorage;
            return { kind, ...condition, failing: failing?.code, loss: loss?.code, evicted };
          },
        },
      });
      return this.#tabs;
    };
  }

  #newWire(): TabWire {
    const { clock, entropy } = this.config;
    return new TabWire({
      self: entropy.id(),
      soon: (task) => clock.soon(task),
      channel: (received) =>
        this.#driver.channel(`oxbow:${this.#storage.sharedName}`, (message) => {
          if (this.phase !== 'closed') received(message);
        }),
      events: {
        sought: () => {
          this.#election.needed();
          this.#announce();
        },
        heard: (tab, profile, unsynced) => this.#heard(tab, profile, unsynced),
        deleted: () => this.#deleted(),
        connected: (tabNumber, far) => this.#connected(tabNumber, far),
        message: (message) => this.#messageFromLeaderTab(message),
      },
    });
  }

  override channel(
    name: string, received: (message: unknown) => void,
  ): { readonly tabNumber: number; post(message: unknown): void } {
    let line: TabChannel | undefined =
      this.#driver.channel(`oxbow:${this.#storage.sharedName}:${name}`, received);
    this.#letGo.push(() => {
      line?.close();
      line = undefined;
    });
    return { tabNumber: this.#election.tabNumber, post: (message) => line?.post(message) };
  }

  #announce(): void {
    const { phase } = this.#election;
    if (phase === 'leading' && this.#tabs !== undefined) {
      this.#wire.lead(this.#tabs.profile, this.unshared.unsynced);
    } else if (phase === 'rising') this.#wire.rising();
  }

  #connected(tabNumber: number, far: FarEnd): ReturnType<
    ConstructorParameters<typeof TabWire>[0]['events']['connected']
  > {
    const tabs = this.#tabs;
    if (!this.#isLeading || tabs === undefined || this.phase !== 'running') return undefined;
    const link = tabs.accept(tabNumber, this.now);
    this.#ends.set(link, far);
    if (this.#watchesTabs) this.#watchTab(link, tabNumber);
    return {
      received: (text) => {
        this.#election.needed();
        if (this.#isLeading) this.machine.frame(link, text, this.now);
      },
      message: (message) => {
        if (message.kind === 'look') this.#look(far, message.isPinging);
        else if (message.kind === 'forget') this.#forgetForOther(far, message);
        else tabs.message(link, message, this.now);
      },
      closed: (reason) => {
        this.#forgetEnd(link);
        this.machine.linkClosed(link, reason, this.now);
      },
    };
  }

  /**
   * A tab that is closed or crashes says nothing, and its link ends only after a long silence. Its
   * presence and its queries should end at once. So it holds one more lock, for which the leader
   * tab waits. Waiting for the number's own lock could take it from a tab that must ask for its
   * locks again (moved-locks.ts).
   */
  #watchTab(link: LinkId, tabNumber: number): void {
    const stop = this.#whenAliveLock(tabNumber, () => {
      stop();
      this.#tabs?.tabGone(link, this.now);
    });
    this.#tabWatches.set(link, stop);
  }

  get #watchesTabs(): boolean {
    const { presence, queries = {} } = this.config.app;
    return presence !== undefined || Object.keys(queries).length > 0;
  }

  #whenAliveLock(tabNumber: number, held: () => void): () => void {
    const name = lockName(this.#storage.sharedName, `alive:${tabNumber}`);
    return this.#driver.lock(name, 'queue', { held, taken: () => undefined, lost: () => undefined });
  }

  #forgetEnd(link: LinkId): void {
    this.#ends.delete(link);
    this.#tabWatches.get(link)?.();
    this.#tabWatches.delete(link);
  }

  #message(link: LinkId, message: TabMessage): void {
    const end = this.#ends.get(link);
    if (end === undefined) this.#wire.message(message);
    else end.message(message);
  }

  #messageFromLeaderTab(message: TabMessage): void {
    if (message.kind === 'seen') return this.#seen?.(message.view);
    if (message.kind === 'forgotten') {
      const { id, refusal } = message;
      return this.#forgetting.get(id)?.(
        refusal ? failed(new OxbowError(refusal.code, refusal.message)) : succeeded(undefined));
    }
    if (!this.#isLeading && message.kind === 'status') {
      const refusal = refusalOfLeaderTab(message);
      if (refusal !== undefined) return this.#tabs?.turnDownLeaderTab(refusal, this.now);
      this.#toldUnsynced = message.unsynced;
    }
    if (!this.#isLeading && message.kind === 'unfinished') {
      return this.showUnfinished(message.spaces);
    }
    this.#tabs?.messageFromLeaderTab(message, this.now);
    if (message.kind === 'status' && message.waiting !== undefined) this.openFirst(message.waiting);
    this.#pursueClose();
  }

  #deleted(): void {
    const started = this.#started;
    if (this.phase === 'running') return this.end(storeDeleted());
    if (this.phase !== 'starting') return;
    this.sleep(true);
    started?.(failed(storeDeleted()));
  }

  protected override send(link: LinkId, frame: string): void {
    const end = this.#ends.get(link);
    if (end !== undefined) return end.send(frame);
    super.send(link, frame);
    if (this.#isLeading) return;
    if (this.waiting.size > 0 || this.#tabs?.isKept === false) this.#election.expectAnswer();
  }

  protected override cut(link: LinkId, reason: string, isSilent?: boolean): void {
    const end = this.#ends.get(link);
    if (end === undefined) return super.cut(link, reason, isSilent);
    this.#forgetEnd(link);
    end.close(reason);
  }

  // ---- what the app and the inspector see

  override get storage(): ReplicaHost<A>['storage'] {
    const storage = this.#leadersStorage;
    return { ...storage, failing: storage.failing ?? this.#whyUnsaved };
  }

  /** Set if updates of this tab have waited too long for a leader tab to save them. */
  get #whyUnsaved(): Stall | undefined {
    const tabs = this.#tabs;
    // A full disk is not the leader tab's fault, and closing that tab would not help.
    if (tabs?.isKept !== false || tabs.status?.storage.failing === 'store-full') return undefined;
    const isOverdue = this.#election.isOverdue || tabs.awaitedSaves.some((save) =>
      (this.#saveTicks.get(save) ?? 0) >= limits.tabOverdueTicks);
    return isOverdue ? this.#riseFailure ?? NOT_SAVED : undefined;
  }

  get #leadersStorage(): ReplicaHost<A>['storage'] {
    const told = this.#tabs?.status?.storage;
    if (told === undefined || this.#isLeading || this.phase === 'asleep') return super.storage;
    const { kind, failing, loss, evicted, ...condition } = told;
    // This tab may have asked the browser to keep the store. If the browser agreed, the tab with
    // the disk does not know that.
    const isKept = super.storage.condition.persisted === true;
    return {
      kind, condition: { ...condition, ...(isKept && { persisted: true }) }, evicted,
      failing: failing === undefined ? undefined : { code: failing },
      loss: loss === undefined ? undefined : { code: loss },
    };
  }

  override get unshared(): ReplicaHost<A>['unshared'] {
    // The newest updates of this tab may not have reached the leader tab yet.
    const { unsynced, unsaved } = super.unshared;
    return { unsynced: Math.max(unsynced, this.#toldUnsynced), unsaved };
  }

  override facts(space: SpaceId): SpaceFacts | undefined {
    const own = super.facts(space);
    return own && this.#tabs?.facts({ ...own, stalled: this.#whyUnsaved ?? own.stalled }, space);
  }

  override goOffline(): void {
    this.#tabs?.setOnline(false, this.now);
  }

  override goOnline(): void {
    this.#tabs?.setOnline(true, this.now);
  }

  /**
   * Lends the store to `use`. If another tab has the disk, this tab opens the store as well,
   * because the other tab may be frozen. Undefined if the store cannot be opened.
   */
  override beside(use: (store: Store | undefined, end: () => void) => void): void {
    if (this.store !== undefined) return use(this.store, () => undefined);
    this.#storage.share((opened) => {
      if (!opened.ok) {
        this.config.onReport?.(opened.error);
        return use(undefined, () => undefined);
      }
      use(opened.value, () => opened.value.close(() => undefined));
    });
  }

  /**
   * For the inspector: asks the tab with the disk and the network to describe its links and its
   * store. `seen` is called with each answer. If this is that tab, there is no answer.
   */
  askLeaderTab(isPinging: boolean, seen: (view: unknown) => void): void {
    this.#seen = seen;
    this.#wire.message({ kind: 'look', isPinging });
  }

  /** The inspector of another tab asks for the links and the store. */
  #look(far: FarEnd, isPinging: boolean): void {
    if (isPinging) this.hurry();
    const looked = { host: this, wallNow: () => this.config.clock.now() };
    loaded('the data for the inspector of another tab', import('./leader-tab-view.js')).then(
      ({ leaderTabView }) => far.message({ kind: 'seen', view: leaderTabView(looked) }),
      (error: OxbowError) => this.config.onReport?.(error),
    );
  }

  // ---- the end

  override close(done: Done<void>): void {
    if (this.phase !== 'running') return super.close(done);
    if (this.#closing !== undefined) return this.later(done, replicaClosed());
    const end = (error: OxbowError | undefined): void => {
      cancel();
      this.#closing = undefined;
      this.phase = 'closed';
      this.#leave();
      done(error === undefined ? succeeded(undefined) : failed(error));
    };
    const cancel = this.config.clock.after(limits.closeTimeoutMs, () => {
      const told = this.#tabs?.status?.storage.failing;
      const why = closeUnsaved(this.machine.saveError ?? (told ? { message: told } : undefined));
      if (this.phase === 'closing') this.finishClose(() => end(why), why);
      else end(why);
    });
    this.#closing = end;
    // The latest changes are only in this tab. This sends them to the tab with the disk.
    this.machine.endTurn(this.now);
    this.#pursueClose();
  }

  /**
   * Continues closing. First the last changes are saved, here or by the tab that has the disk. Then
   * this tab releases its locks and ends its links.
   */
  #pursueClose(): void {
    const end = this.#closing;
    if (end === undefined || this.#election.phase === 'rising') return;
    if (!this.#isLeading) {
      if (this.#tabs?.isKept !== false) end(undefined);
      return;
    }
    this.#closing = undefined;
    this.#ending = end;
    this.#tabs?.leave();
    super.close((closed) => {
      end(closed.ok ? undefined : closed.error);
    });
  }

  override sleep(isOver?: boolean): void {
    // The user is leaving the page, so an answer of the tab with the disk would come too late.
    if (this.#closing !== undefined) {
      return this.#closing(this.#tabs?.isKept === false ? closeUnsaved(undefined) : undefined);
    }
    super.sleep(isOver);
    if (this.phase === 'closing') return;
    this.#turn++;
    this.#leaveOthers();
  }

  #leave(): void {
    this.#election.leave();
    this.#wire.close();
    for (const letGo of [...this.#letGo, ...this.#tabWatches.values()]) letGo();
  }
}

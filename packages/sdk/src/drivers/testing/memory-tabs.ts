/**
 * The locks and the channel of a simulated browser profile, in one process. Each tab has its own
 * driver. A test can let a tab die: its locks become free, and it neither sends nor receives
 * anything more.
 */
import type { LockEvents } from '../page/lock-events.js';
import type { LockHow, TabChannel, TabDriver } from '../../features/tabs/tab-driver.js';

interface Claim {
  readonly tab: MemoryTab;
  readonly events: LockEvents;
}

interface Listener {
  readonly tab: MemoryTab;
  readonly name: string;
  readonly received: (message: unknown) => void;
}

export class MemoryTabs {
  readonly #holders = new Map<string, Claim>();
  readonly #queues = new Map<string, Claim[]>();
  readonly #listeners = new Set<Listener>();

  /** Opens a tab. `deliver` must run the tab's events in order, in a later turn. */
  tab(deliver: (task: () => void) => void): MemoryTab {
    return new MemoryTab(this, deliver);
  }

  request(tab: MemoryTab, name: string, how: LockHow, events: LockEvents): () => void {
    const claim: Claim = { tab, events };
    const holder = this.#holders.get(name);
    if (holder === undefined) this.#grant(name, claim);
    else if (how === 'at-once') tab.deliver(() => events.taken());
    else if (how === 'steal') {
      holder.tab.deliver(() => holder.events.lost());
      this.#grant(name, claim);
    } else {
      this.#queues.set(name, [...this.#queues.get(name) ?? [], claim]);
    }
    return () => this.#release(name, claim);
  }

  listen(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  post(tab: MemoryTab, name: string, message: unknown): void {
    const text = JSON.stringify(message);
    for (const listener of this.#listeners) {
      if (listener.tab === tab || listener.name !== name) continue;
      listener.tab.deliver(() => {
        if (this.#listeners.has(listener)) listener.received(JSON.parse(text));
      });
    }
  }

  /** Gives the tab's locks to other tabs, as Safari does when the user leaves the page. */
  takeLocks(tab: MemoryTab): void {
    for (const [name, holder] of [...this.#holders]) {
      if (holder.tab !== tab) continue;
      tab.deliver(() => holder.events.lost());
      this.#release(name, holder);
    }
  }

  /** Removes everything of the tab, as if the browser's process had died. */
  gone(tab: MemoryTab): void {
    for (const listener of this.#listeners) if (listener.tab === tab) this.#listeners.delete(listener);
    for (const [name, queue] of this.#queues) {
      this.#queues.set(name, queue.filter((claim) => claim.tab !== tab));
    }
    for (const [name, holder] of [...this.#holders]) if (holder.tab === tab) this.#release(name, holder);
  }

  #grant(name: string, claim: Claim): void {
    this.#holders.set(name, claim);
    claim.tab.deliver(() => { if (this.#holders.get(name) === claim) claim.events.held(); });
  }

  #release(name: string, claim: Claim): void {
    this.#queues.set(name, (this.#queues.get(name) ?? []).filter((other) => other !== claim));
    if (this.#holders.get(name) !== claim) return;
    this.#holders.delete(name);
    const [next, ...others] = this.#queues.get(name) ?? [];
    this.#queues.set(name, others);
    if (next !== undefined) this.#grant(name, next);
  }
}

export class MemoryTab implements TabDriver {
  readonly #tabs: MemoryTabs;
  readonly deliver: (task: () => void) => void;
  /** A tab is hidden until a test calls this. */
  setState: ((state: 'visible' | 'hidden' | 'frozen') => void) | undefined;

  constructor(tabs: MemoryTabs, deliver: (task: () => void) => void) {
    this.#tabs = tabs;
    this.deliver = deliver;
  }

  lock(name: string, how: LockHow, events: LockEvents): () => void {
    return this.#tabs.request(this, name, how, events);
  }

  channel(name: string, received: (message: unknown) => void): TabChannel {
    const stop = this.#tabs.listen({ tab: this, name, received });
    let isClosed = false;
    return {
      post: (message) => {
        // The `BroadcastChannel` of a browser does the same.
        if (isClosed) throw new DOMException('Channel is closed', 'InvalidStateError');
        this.#tabs.post(this, name, message);
      },
      close: () => {
        isClosed = true;
        stop();
      },
    };
  }

  watchState(changed: (state: 'visible' | 'hidden' | 'frozen') => void): () => void {
    this.setState = changed;
    return () => { this.setState = undefined; };
  }

  loseLocks(): void {
    this.#tabs.takeLocks(this);
  }

  die(): void {
    this.#tabs.gone(this);
  }
}

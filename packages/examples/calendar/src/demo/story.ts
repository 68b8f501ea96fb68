/** Plays the acts: which one is on, what the visitor reads, and whether a step is running. */
import type { Store } from '../stores/store.js';
import type { Act, Scene } from './acts.js';
import { NoAnswer, SampleGone, type Stage } from './stage.js';

export interface StoryState {
  /** Undefined before the first act, and after the last one. */
  readonly act: Act | undefined;
  readonly isAtEnd: boolean;
  readonly scene: Scene;
  readonly isBusy: boolean;
  /** True if a step has failed. The act must then begin again. */
  readonly hasFailed: boolean;
}

const OPENING: Scene = {
  text: 'Ann and Ben share a room calendar. Each side is the real app, with its own store and its '
    + 'own connection. Click around in them, or watch four things that are hard without Oxbow.',
};

const CLOSING: Scene = {
  text: 'Now try the calendars and the server switch yourself. The app declares tables and rules, and Oxbow '
    + 'handles storage, sync and merging. Here is where to go next.',
};

const NO_ANSWER = 'The server isn’t responding. Check that npm start is still running, and that the '
  + 'server switch is on.';

const SAMPLE_GONE = 'The server no longer has this calendar, probably because its data was deleted. '
  + 'Choose “Start over” to get a new one.';

function explain(error: unknown): string {
  if (error instanceof NoAnswer) return NO_ANSWER;
  if (error instanceof SampleGone) return SAMPLE_GONE;
  return `This step failed. ${String(error)}`;
}

export class Story implements Store<StoryState> {
  #state: StoryState =
    { act: undefined, isAtEnd: false, scene: OPENING, isBusy: false, hasFailed: false };
  #steps: AsyncGenerator<Scene, Scene> | undefined;
  readonly #stage: Stage;
  readonly #listeners = new Set<() => void>();

  constructor(stage: Stage) {
    this.#stage = stage;
    stage.subscribe(() => {
      if (this.#state.scene.isDone?.() === true) this.goOn();
    });
  }

  get = (): StoryState => this.#state;

  subscribe = (fn: () => void): (() => void) => {
    this.#listeners.add(fn);
    return () => void this.#listeners.delete(fn);
  };

  /** Does nothing while a step is running, because that step would go on using the devices. */
  begin(act: Act): void {
    if (this.#state.isBusy) return;
    const steps = act.play(this.#stage);
    this.#steps = steps;
    const scene = { text: 'Getting both devices ready…' };
    this.#change({ act, scene, isAtEnd: false, isBusy: true, hasFailed: false });
    void this.#show(this.#stage.reset().then(() => steps.next()));
  }

  end(): void {
    if (this.#state.isBusy) return;
    this.#steps = undefined;
    this.#change({ act: undefined, isAtEnd: true, scene: CLOSING, hasFailed: false });
  }

  goOn(): void {
    if (this.#steps === undefined || this.#state.isBusy) return;
    this.#change({ isBusy: true });
    void this.#show(this.#steps.next());
  }

  async #show(step: Promise<IteratorResult<Scene, Scene>>): Promise<void> {
    try {
      this.#change({ scene: (await step).value, isBusy: false });
    } catch (error) {
      this.#change({ scene: { text: explain(error) }, isBusy: false, hasFailed: true });
    }
  }

  #change(change: Partial<StoryState>): void {
    this.#state = { ...this.#state, ...change };
    for (const fn of this.#listeners) fn();
  }
}

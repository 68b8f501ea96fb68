/**
 * Plays the acts one step at a time. There is only one cluster, so there is only one tour, which
 * all tabs share.
 */
import { randomUUID } from 'node:crypto';
import type { Chapter, Scene, TourState } from '../snapshot.js';
import { PLAYS, type Play } from './acts.js';
import type { Stage } from './stage.js';

const START: Scene = {
  text: 'These nodes are real server processes on your machine, and everything on this page '
    + 'comes from them. In four short acts, you will break the cluster, grow it and look into its past.',
};
const END: Scene = {
  text: 'The cluster keeps running until you press Ctrl-C. Book something in the calendar, '
    + 'end any node with “kill -9” and its process id, and watch it come back.',
};

export class Tour {
  state: TourState = {
    turn: randomUUID(), chapter: 'start', scene: START, isBusy: false, hasFailed: false,
  };
  readonly #stage: Stage;
  #play: Play | undefined;

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  /** Opens a chapter, or continues the current act. Does nothing unless `turn` is current. */
  press(turn: string, chapter: Chapter | undefined): void {
    if (turn !== this.state.turn || this.state.isBusy) return;
    if (chapter !== undefined) {
      this.#set({ chapter, scene: { text: 'Getting the cluster ready…' } });
      void this.#run(this.#open(chapter));
    } else if (this.#play !== undefined && this.state.scene.next !== undefined) {
      void this.#run(this.#play.next().then(({ value }) => value));
    }
  }

  async #open(chapter: Chapter): Promise<Scene> {
    await this.#stage.stopBookings();
    await this.#stage.cluster.settle();
    if (chapter === 'start') return START;
    if (chapter === 'end') return END;
    this.#play = PLAYS[chapter](this.#stage);
    return (await this.#play.next()).value;
  }

  async #run(step: Promise<Scene>): Promise<void> {
    this.#set({ isBusy: true, hasFailed: false });
    try {
      this.#set({ scene: await step, isBusy: false });
    } catch (error) {
      const text = `This step failed. ${error instanceof Error ? error.message : String(error)}`;
      this.#set({ scene: { text }, isBusy: false, hasFailed: true });
    }
  }

  #set(change: Partial<TourState>): void {
    this.state = { ...this.state, ...change, turn: randomUUID() };
  }
}

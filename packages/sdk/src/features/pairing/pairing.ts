/**
 * The state behind a dialog in which two devices read each other's codes. Both show an invitation,
 * so that the users needn't agree on who begins. The device that reads one shows an answer instead,
 * and the other device connects when it reads that.
 *
 * A new invitation voids the previous one, which the other device may already have answered. So an
 * invitation that is on the screen is never replaced until it has failed or the app starts over.
 */
import type { ConnectedPeers } from '../../api/connected-peers.js';
import { errorMessage, OxbowError } from '../../protocol/index.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import { newListeners } from '../../replica/primitives/listeners.js';
import type { InviteOptions } from '../group/admission.js';
import type { Group } from '../group/group.js';
import { HIDDEN_ADVICE, hidesAddress } from '../peers/machine/invitation.js';
import { cameraError, openCamera, readQrCode } from './camera.js';
import { pairingLink, readPairingLink } from './link.js';

/** The options of {@link createPairing}. You need `peers`, `group` or both. */
export interface PairingOptions {
  /** Pass `replica.peers` to connect two devices. */
  readonly peers?: ConnectedPeers | undefined;
  /** Pass a group to accept its invitations on a new device, and their answers on the primary. */
  readonly group?: Group | undefined;
  /** On the primary of `group`, the user to invite and their rights. */
  readonly member?: InviteOptions | undefined;
  /** The space that the links name. An invitation that names another space is refused. */
  readonly space?: string | undefined;
  /** The absolute URL that the links open, which is that of the current page by default. */
  readonly page?: string | undefined;
}

/** What a pairing dialog shows. Every change creates a new object. */
export interface PairingState {
  /**
   * - `idle`: this device has no code to show, but can read one.
   * - `inviting`: `link` is an invitation.
   * - `answering`: `link` is the answer to the other device's invitation. If it is refused or
   *   expires, the step becomes `idle`, with an `error`.
   * - `connecting`: this device has read an answer, and is trying to reach the other device.
   * - `connected`: the two devices have greeted each other.
   */
  readonly step: 'idle' | 'inviting' | 'answering' | 'connecting' | 'connected';
  /** The link for the other device, which you show as a QR code and as text. */
  readonly link?: string | undefined;
  /** True from a call of `scan` until the camera is off again. */
  readonly isScanning: boolean;
  /** The text that was last scanned or entered. */
  readonly entered?: string | undefined;
  /** Why the last action has failed. The next action clears it. */
  readonly error?: OxbowError | undefined;
}

/**
 * Creates the state of a pairing dialog, which does nothing until you call `start`.
 *
 * Errors: `bad-argument`.
 */
export function createPairing(options: PairingOptions): Pairing {
  mustKnowOptions('createPairing', options, {
    peers: true, group: true, space: true, page: true, member: { user: true, spaces: true,
    validMs: true },
  });
  if (options?.group === undefined && (options?.peers === undefined || options.member)) {
    throw new OxbowError('bad-argument', 'Write createPairing({ peers: replica.peers }), or createPairing({ group, member }) to invite someone to a group.');
  }
  return new Pairing(options);
}

const IDLE: PairingState = { step: 'idle', isScanning: false };
/** After these errors, an invitation cannot be used again. */
const USED_UP = ['peer-failed', 'peer-revoked', 'invitation-ended'];

/** Peers invite with `o` and answer with `a`, while groups use `g` and `j`. */
const isAnswer = (code: string): boolean => /^[aj]\s/.test(code);
const isOfGroup = (code: string): boolean => /^[gj]\s/.test(code);

/** Does nothing more once `signal` is aborted, which happens when the pairing is stopped. */
type Task = (signal: AbortSignal) => Promise<void>;

/** The exchange of two codes. Its methods don't reject, but put failures into `state.error`. */
export class Pairing {
  readonly #options: PairingOptions;
  readonly #listeners = newListeners();
  #state = IDLE;
  #attempt = new AbortController();
  #camera: AbortController | undefined;
  #queue = Promise.resolve();
  /** The task that has failed for want of an address, and may succeed with the camera on. */
  #needsCamera: Task | undefined;

  /** @internal */
  constructor(options: PairingOptions) {
    this.#options = options;
  }

  /** What the dialog should show now. */
  get state(): PairingState {
    return this.#state;
  }

  /** Calls `fn` whenever `state` changes. Returns a function that unsubscribes. */
  subscribe(fn: () => void): () => void {
    return this.#listeners.add(fn);
  }

  /**
   * Starts over with a new invitation, or with the other device's code if you pass the result of
   * {@link takePairingCode}. A device that is about to join a group has no invitation to show.
   */
  start(code?: string): Promise<void> {
    this.stop();
    return code === undefined ? this.#run((signal) => this.#invite(signal)) : this.enter(code);
  }

  /** Takes the other device's link or bare code, whether it is an invitation or an answer. */
  enter(text: string): Promise<void> {
    this.stopScanning();
    return this.#run((signal) => this.#take(text, signal));
  }

  /**
   * Shows the camera in `video` until it sees a QR code, and enters that code. `wasm` is the URL at
   * which your app serves the file `zxing-wasm/reader/zxing_reader.wasm`.
   */
  async scan(video: HTMLVideoElement, wasm: string): Promise<void> {
    this.#camera?.abort();
    const camera = new AbortController();
    this.#camera = camera;
    this.#set({ isScanning: true, error: undefined });
    try {
      const stream = await openCamera(camera.signal);
      void this.#run(async (signal) => {
        const task = this.#needsCamera;
        if (task === undefined) return;
        if (this.#state.error?.code === 'no-address') this.#set({ error: undefined });
        await task(signal);
      });
      const text = await readQrCode(stream, video, wasm);
      // The camera stays on for the answer, because a one-time permission may end with the stream.
      if (!camera.signal.aborted) await this.#run((signal) => this.#take(text, signal));
    } catch (error) {
      if (!camera.signal.aborted) this.#set({ error: cameraError(error) });
    }
    if (this.#camera === camera) this.stopScanning();
  }

  /** Turns the camera off. */
  stopScanning(): void {
    this.#camera?.abort();
    if (this.#state.isScanning) this.#set({ isScanning: false });
  }

  /** Turns the camera off and resets `state`, for when the dialog closes. Connections stay open. */
  stop(): void {
    this.#attempt.abort();
    this.#attempt = new AbortController();
    this.#queue = Promise.resolve();
    this.#needsCamera = undefined;
    this.#camera?.abort();
    this.#set({ ...IDLE, link: undefined, entered: undefined, error: undefined });
  }

  /** Runs tasks in order, because a code may be entered while our own is still being made. */
  #run(task: Task): Promise<void> {
    const { signal } = this.#attempt;
    this.#queue = this.#queue.then(async () => {
      try {
        if (!signal.aborted && this.#state.step !== 'connected') await task(signal);
      } catch (cause) {
        if (signal.aborted) return;
        const error = cause instanceof OxbowError ? cause : new OxbowError('peer-failed', errorMessage(cause), { cause });
        this.#set({ error });
      }
    });
    return this.#queue;
  }

  async #invite(signal: AbortSignal, mayHideAddress = true): Promise<void> {
    const { peers, group, member } = this.#options;
    this.#needsCamera = (later) => this.#invite(later);
    const code = await (member === undefined ? peers?.invite() : group?.invite(member));
    if (signal.aborted || code === undefined) return;
    if (mayHideAddress || !hidesAddress(code)) this.#show('inviting', code);
  }

  async #take(text: string, signal: AbortSignal): Promise<void> {
    const { code, space } = readPairingLink(text);
    const { link } = this.#state;
    this.#set({ entered: text, error: undefined });
    if (link !== undefined && code === readPairingLink(link).code) {
      throw new OxbowError('invitation-own', 'That is this device’s own link. Paste it on the other one.');
    }
    if (isAnswer(code) || this.#options.member !== undefined) return this.#connect(code, signal);
    if (space !== undefined && space !== (this.#options.space ?? space)) {
      throw new OxbowError('invitation-other-space', `The other device has '${space}' open. Open the same on both devices, and try again.`);
    }
    return this.#answer(code, signal);
  }

  async #answer(invitation: string, signal: AbortSignal): Promise<void> {
    const { peers } = this.#options;
    const group = this.#groupFor(invitation);
    try {
      const answer = await (group?.join(invitation) ?? peers?.answer(invitation));
      if (signal.aborted) return;
      this.#show('answering', answer);
      this.#awaitInviter(answer ?? '', group, signal);
    } catch (error) {
      if (!signal.aborted && error instanceof OxbowError && error.code === 'no-address') {
        this.#needsCamera = (later) => this.#answer(invitation, later);
      }
      throw error;
    }
  }

  /** Ends the step `answering` when the connection of this answer succeeds or fails. */
  #awaitInviter(answer: string, group: Group | undefined, signal: AbortSignal): void {
    const peers = group?.peers ?? this.#options.peers;
    const { link } = this.#state;
    let earlier = group?.state.error;
    const look = (): void => {
      if (this.#state.step !== 'answering' || this.#state.link !== link) return;
      const { endedAnswer } = peers ?? {};
      // The answer of a group contains that of its peers.
      const ended = endedAnswer && answer.includes(endedAnswer.answer) ? endedAnswer : undefined;
      const refusal = group?.state.error;
      const problem = (refusal?.code === earlier?.code ? undefined : refusal) ?? ended?.error;
      earlier = refusal;
      if (problem !== undefined) {
        const error = new OxbowError(problem.code, problem.message);
        this.#set({ step: 'idle', link: undefined, error });
      } else if (ended !== undefined && group?.state.isReached !== false) {
        this.stopScanning();
        this.#set({ step: 'connected', link: undefined, error: undefined });
      }
    };
    for (const source of [peers, group]) {
      if (source !== undefined) signal.addEventListener('abort', source.subscribe(look));
    }
  }

  async #connect(answer: string, signal: AbortSignal): Promise<void> {
    const { step } = this.#state;
    const group = this.#groupFor(answer);
    this.stopScanning();
    this.#set({ step: 'connecting' });
    try {
      await (group?.admit(answer) ?? this.#options.peers?.connect(answer));
      if (!signal.aborted) this.#show('connected');
    } catch (error) {
      if (signal.aborted) return;
      const isUsedUp = error instanceof OxbowError && USED_UP.includes(error.code);
      // Only the pairing that knows the member can renew an invitation to a group.
      if (!isUsedUp || (group !== undefined && this.#options.member === undefined)) {
        this.#set({ step });
        throw error;
      }
      // Only the code and the message of an error cross from the tab that has the connections.
      const isHidden = error.message.endsWith(HIDDEN_ADVICE);
      this.#show('idle');
      this.#set({ error: isHidden ? new OxbowError('address-hidden', error.message, { cause: error }) : error });
      // Another invitation with a hidden address would fail in the same way.
      await this.#invite(signal, !isHidden);
    }
  }

  /** Returns the group, unless the code is for `peers`. */
  #groupFor(code: string): Group | undefined {
    const { peers, group, member } = this.#options;
    return isOfGroup(code) || peers === undefined || member !== undefined ? group : undefined;
  }

  #show(step: PairingState['step'], code?: string): void {
    const { page, space } = this.#options;
    this.#needsCamera = undefined;
    this.#set({ step, link: code && pairingLink(page ?? location.href, { code, space }) });
  }

  #set(change: Partial<PairingState>): void {
    this.#state = { ...this.#state, ...change };
    this.#listeners.call((error) => queueMicrotask(() => { throw error; }));
  }
}

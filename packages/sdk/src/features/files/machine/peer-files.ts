/**
 * Peers as a source of files. Nobody announces what it has: the replica asks the connected members
 * of the space in turn, the quickest first, until one sends a piece with the right hash.
 *
 * Only the leader tab has the links. It tells the other tabs in which spaces it has peers, and
 * fetches pieces for them.
 */
import { base64 } from '@scure/base';
import { bytesIn } from '../../../protocol/data/encodings.js';
import { isFileId } from '../../../protocol/files/file-id.js';
import {
  OxbowError, type FileAsk, type FileId, type FileSlice, type Piece, type ReplicaId, type SpaceId,
} from '../../../protocol/index.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import type { LinkId } from '../../../replica/primitives/outputs.js';
import type { Copies } from './copies.js';
import type { Downloads, FileSource } from './downloads.js';
import type { Bytes, FileOutputs, FilePiece, FileMessage } from './outputs.js';
import { call, run, type Task } from './task.js';
import { Asking, type AskingParts } from './peer-asking.js';
import { Serving, type ServingParts } from './peer-serving.js';

/** What the machine for files lends. */
export interface PeerFileParts {
  readonly machine: ReplicaMachine;
  readonly out: FileOutputs;
  readonly copies: Copies;
  readonly downloads: Downloads;
  readonly chunkBytes: number;
  /** Kept files should be looked for after this time. */
  wake(delayMs: number): void;
}

/** Undefined: peers cannot work here. */
export type NewPeerFiles = (parts: PeerFileParts) => PeerFiles | undefined;

type Parts = PeerFileParts & AskingParts & ServingParts;

interface Peer {
  readonly replica: ReplicaId;
  readonly asking: Asking;
  readonly serving: Serving;
}

/**
 * As long as a request to the server may take. The end of a leader tab is usually noticed sooner.
 */
const LEADER_TAB_MS = 300_000;

export class PeerFiles implements FileSource {
  readonly isGuess = true;
  readonly #parts: Parts;
  readonly #peers = new Map<LinkId, Peer>();
  /** As of the last turn. Only spaces with peers are listed. */
  #bySpace = new Map<SpaceId, readonly Peer[]>();
  /** An honest peer checks what it sends. So a replica that has lied once is not asked again. */
  readonly #liars = new Set<ReplicaId>();
  /** What this tab has said last as the leader tab. */
  #said: string | undefined;
  /** What another tab has said last as the leader tab. */
  #leaderTab: Extract<FileMessage, { kind: 'near' }> | undefined;
  readonly #askedOfLeaderTab = new Map<string, (text?: string) => void>();
  #isStopped = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    parts.members.onFile = (link, message) => this.#onMessage(link, message);
  }

  has(space: SpaceId): boolean {
    return this.#leaderTab?.spaces.includes(space) ?? this.#worthAsking(space).length > 0;
  }

  *get(space: SpaceId, id: FileId, piece: Piece, list?: Bytes): Task<Bytes | undefined> {
    const { out, copies } = this.#parts;
    if (this.#leaderTab !== undefined) return yield* this.#askLeaderTab({ space, id, piece });
    const peers = this.#worthAsking(space).sort((a, b) => a.asking.slowestMs - b.asking.slowestMs);
    for (const { replica, asking } of peers) {
      if (this.#liars.has(replica)) continue;
      const bytes = yield* asking.get({ space, id, piece });
      if (bytes === undefined) continue;
      if (yield* copies.isRight(id, piece, bytes, list)) return bytes;
      this.#liars.add(replica);
      out.report(lied(replica));
    }
    return undefined;
  }

  hear(message: FileMessage): void {
    const { machine, out, downloads } = this.#parts;
    if (message.kind === 'near' && !out.isLeaderTab()) {
      if (message.seat !== this.#leaderTab?.seat) this.#forgetLeaderTab();
      this.#leaderTab = message;
    } else if (message.kind === 'hello') {
      if (message.seat === this.#leaderTab?.seat) this.#forgetLeaderTab();
      this.#said = undefined;
      machine.endTurnSoon();
    } else if (message.kind === 'fetch' && out.isLeaderTab()) {
      const { ask, what: { space, id, piece } } = message;
      // After a failure, the other tab has its own error for a file that is absent.
      run(downloads.read(space, id, piece), (read) =>
        out.post({ kind: 'fetched', ask, text: read.ok ? base64.encode(read.value) : undefined }));
    } else if (message.kind === 'fetched') this.#askedOfLeaderTab.get(message.ask)?.(message.text);
  }

  /** The machine of the peers was added earlier, so it has sent the updates of this turn. */
  endTurn(): void {
    const { out, wake } = this.#parts;
    this.#noteLinks();
    for (const { serving } of this.#peers.values()) serving.endTurn();
    if (!out.isLeaderTab()) {
      this.#said = undefined;
      return;
    }
    this.#forgetLeaderTab();
    const spaces = [...this.#bySpace.keys()].filter((space) => this.has(space));
    const text = JSON.stringify(spaces);
    if (text === this.#said) return;
    this.#said = text;
    out.post({ kind: 'near', seat: out.tabNumber, spaces });
    wake(0);
  }

  stop(): void {
    this.#isStopped = true;
    this.#noteLinks();
    this.#forgetLeaderTab();
  }

  #onMessage(link: LinkId, message: FileAsk | FileSlice): void {
    if (message.kind === 'file-slice') return this.#peers.get(link)?.asking.onSlice(message);
    const { members } = this.#parts;
    const { space, id, serial } = message;
    const replica = this.#isStopped ? undefined : members.linksIn(space, 'files').get(link);
    if (replica === undefined || !isFileId(id)) members.send(link, { kind: 'file-slice', serial });
    else this.#peerOn(link, replica).serving.onAsk({ ...message, id });
  }

  #noteLinks(): void {
    const { machine, members } = this.#parts;
    const gone = new Map(this.#peers);
    this.#bySpace = new Map();
    for (const space of this.#isStopped ? [] : machine.spaces.keys()) {
      const links = [...members.linksIn(space, 'files')];
      for (const [link] of links) gone.delete(link);
      if (links.length > 0) this.#bySpace.set(space, links.map((pair) => this.#peerOn(...pair)));
    }
    for (const [link, { asking, serving }] of gone) {
      this.#peers.delete(link);
      serving.end();
      asking.end();
    }
  }

  #peerOn(link: LinkId, replica: ReplicaId): Peer {
    const parts = this.#parts;
    const peer = this.#peers.get(link)
      ?? { replica, asking: new Asking(parts, link), serving: new Serving(parts, link) };
    this.#peers.set(link, peer);
    return peer;
  }

  #worthAsking(space: SpaceId): Peer[] {
    return (this.#bySpace.get(space) ?? [])
      .filter(({ replica, asking }) => asking.isUsable && !this.#liars.has(replica));
  }

  #askLeaderTab(what: FilePiece): Task<Bytes | undefined> {
    const { out } = this.#parts;
    return call((done) => {
      const ask = out.newId();
      const answer = (text?: string): void => {
        cancel();
        this.#askedOfLeaderTab.delete(ask);
        done({ ok: true, value: text === undefined ? undefined : bytesIn(base64, text) });
      };
      const cancel = out.after(LEADER_TAB_MS, () => answer());
      this.#askedOfLeaderTab.set(ask, answer);
      out.post({ kind: 'fetch', ask, what });
    });
  }

  #forgetLeaderTab(): void {
    this.#leaderTab = undefined;
    for (const answer of [...this.#askedOfLeaderTab.values()]) answer();
  }
}

const lied = (replica: ReplicaId): OxbowError => new OxbowError(
  'file-hash-wrong',
  `The peer '${replica}' has sent wrong bytes of a file. Revoke that device.`,
);

import { describe, expect, it } from 'vitest';
import {
  decodeMessage, encodePastPage, PROTOCOL_NEWEST, readPastQuestion,
  type BarrierAt, type BarrierFailed, type Message, type SpaceId,
} from '../../../protocol/internal.js';
import type { LinkId } from '../../../replica/primitives/outputs.js';
import type { OpenSpace } from '../../../replica/space/open-space.js';
import { askPast, type PastAnswer } from './past-questions.js';
import type { SyncLink } from '../../../replica/links/sync-link.js';
import { Reads } from '../../../replica/links/reads.js';

// reason: any text can be the name of a space in a test.
const TEAM = 'team' as SpaceId;
const QUESTION = { at: 1_000, after: 'place' };
const HEAD = { kind: 'barrier-at', space: TEAM, id: 1, csn: 0 } as const;

class Bench {
  readonly sent: Message[] = [];
  readonly answers: PastAnswer[] = [];
  readonly #peers = new Map<LinkId, SyncLink>();
  readonly #reads = new Reads(this.#peers, () => true);

  connect(link: LinkId, hasOpened = true): this {
    const session = { version: PROTOCOL_NEWEST, send: (message: Message) => void this.sent.push(message) };
    const historyOf = (): string | undefined => (hasOpened ? 'one' : undefined);
    // reason: questions use only these two parts of a peer.
    this.#peers.set(link, { session, historyOf } as unknown as SyncLink);
    return this;
  }

  ask(): () => void {
    // reason: questions use only the name of a space.
    const spaces = new Map([[TEAM, { space: TEAM } as OpenSpace]]);
    const machine = { spaces, reads: this.#reads, syncLinks: this.#peers, isExchanged: () => true, endTurnSoon: () => undefined };
    return askPast(machine, TEAM, QUESTION, (answer) => void this.answers.push(answer));
  }

  answer(link: LinkId, answer: BarrierAt | BarrierFailed): void {
    this.#reads.onAnswer(link, answer, 0);
  }

  cut(link: LinkId): void {
    this.#peers.delete(link);
    this.#reads.onDown(link);
  }
}

describe('a question about the past', () => {
  it('goes to a server that has opened the space, and gets a page of rows', () => {
    const bench = new Bench().connect(1, false).connect(3);
    bench.ask();
    expect(bench.sent).toEqual([{ kind: 'barrier', space: TEAM, id: 1, past: QUESTION }]);
    const rows = [{ table: 'note', key: 'a', row: { id: 'a', big: 5n } }];
    // reason: the text of such an answer.
    const answer = decodeMessage(encodePastPage(HEAD, { rows, next: 'b' })) as BarrierAt;
    bench.answer(1, answer);
    expect(bench.answers).toEqual([]);
    bench.answer(3, answer);
    expect(bench.answers).toMatchObject([{ kind: 'rows', rows, next: 'b' }]);
  });

  it('learns from when on the past is known', () => {
    const bench = new Bench().connect(1);
    bench.ask();
    bench.answer(1, { kind: 'barrier-failed', space: TEAM, id: 1, code: 'history-missing', past: 5 });
    expect(bench.answers).toEqual([{ kind: 'failed', code: 'history-missing', since: 5 }]);
  });

  it('fails without a connection, or if it breaks', () => {
    const failed = { kind: 'failed', code: 'not-connected' };
    const bench = new Bench();
    bench.ask();
    expect(bench.answers).toEqual([failed]);
    bench.connect(1).ask();
    bench.cut(1);
    expect(bench.answers).toEqual([failed, failed]);
  });

  it('calls nobody back after it was cancelled', () => {
    const bench = new Bench().connect(1);
    bench.ask()();
    bench.answer(1, HEAD);
    expect(bench.answers).toEqual([]);
  });

  it.each([
    ['rows that are no list', { rows: 1 }], ['a row without a table', { rows: [{}] }], ['text', 'rows'],
  ])('fails if the answer has %s', (_what, past) => {
    const bench = new Bench().connect(1);
    bench.ask();
    bench.answer(1, { ...HEAD, past });
    expect(bench.answers).toEqual([{ kind: 'failed', code: 'bad-message' }]);
  });

  it('is refused by the server if it has no moment', () => {
    expect([{}, { at: -1 }, { at: 1, after: 2 }, 'now', null].map(readPastQuestion)).toEqual(Array(5).fill(undefined));
    expect(readPastQuestion(QUESTION)).toEqual(QUESTION);
  });
});

import { describe, expect, it } from 'vitest';
import { Exchange, limits, PageStaging, type SpaceMessage } from '../index.js';
import { PAGE_BOUNDS } from '../wire/page.js';
import { ExchangePair, side, SPACE } from '../testing/exchange-pair.js';
import { NaiveHolder } from '../testing/naive-holder.js';

function server(commits: number, chars = 10): NaiveHolder {
  const holder = new NaiveHolder('s', 'h1');
  for (let i = 0; i < commits; i++) holder.write('x'.repeat(chars));
  holder.commit(commits);
  return holder;
}

const connect = (from: NaiveHolder, to: NaiveHolder): ExchangePair => {
  const pair = new ExchangePair(side('s', from, 'updates'), side('c', to));
  pair.start();
  pair.run();
  return pair;
};

const count = (pair: ExchangePair, word: string): number =>
  pair.trace.filter((line) => line.includes(`  ${word}`)).length;

describe('an exchange', () => {
  it('sends all rows at once, and not thousands of commits, to a receiver without data', () => {
    const from = server(limits.transferBehindEntries + 1);
    const to = new NaiveHolder('c');
    const pair = connect(from, to);
    expect(count(pair, 'transfer ')).toBe(1);
    expect(count(pair, 'commits')).toBe(0);
    expect(to.state()).toBe(from.state());
  });

  it('sends the commits instead while no snapshot of the rows can be taken', () => {
    const from = server(limits.transferBehindEntries + 1);
    from.canSnapshot = false;
    const to = new NaiveHolder('c');
    const pair = connect(from, to);
    expect(count(pair, 'commits')).toBeGreaterThan(5);
    expect(to.state()).toBe(from.state());
  });

  it('waits for a snapshot of the rows if it no longer has the missing commits, and sends no update before it', () => {
    const from = server(5);
    from.trim(5);
    from.canSnapshot = false;
    from.write(1);
    const to = new NaiveHolder('c');
    const pair = connect(from, to);
    expect(to.log).toEqual([]);
    from.canSnapshot = true;
    pair.news();
    expect(to.log).toEqual(['base 5', 's/6']);
  });

  it('sends all rows to a receiver that has fallen behind the commits that are still kept', () => {
    const from = server(3);
    const to = new NaiveHolder('c');
    const pair = connect(from, to);
    for (let i = 0; i < 5; i++) from.write(i);
    from.commit(5);
    from.trim(6);
    pair.news();
    expect(to.log.at(-1)).toBe('base 8');
    expect(to.state()).toBe(from.state());
  });

  it('does not offer rows back to their sender, so its own updates do not wait for an answer', () => {
    const [origin, leaderTab, tab] = [server(3), new NaiveHolder('k'), new NaiveHolder('t')];
    const upstream = connect(origin, leaderTab);
    const pair = new ExchangePair(side('k', leaderTab), side('t', tab));
    pair.start();
    pair.run();
    for (let round = 0; round < 5; round++) {
      origin.write(round);
      origin.commit();
      origin.trim(origin.csn);
      upstream.news();
      pair.news();
    }
    tab.write();
    pair.news();
    expect(pair.trace.filter((line) => line.startsWith('t > k  transfer'))).toEqual([]);
    expect(leaderTab.state()).toBe(tab.state());
  });

  it('sends a page again if the receiver said that it has the page, but could not read it', () => {
    const from = server(20, 60);
    from.trim(20);
    const to = new NaiveHolder('c');
    to.promised = from.havePages();
    const pair = connect(from, to);
    expect(count(pair, 'transfer ')).toBe(2);
    expect(to.state()).toBe(from.state());
  });

  it('notices a lost page even if another page arrives twice', () => {
    const from = server(20, 60);
    from.trim(20);
    const to = new NaiveHolder('c');
    const pair = new ExchangePair(side('s', from, 'updates'), side('c', to));
    pair.start();
    let pages = 0;
    for (pair.pump(1); pair.wire.length > 0; pair.pump(1)) {
      const frame = pair.wire.shift();
      const isPage = frame?.text.startsWith('{"kind":"page"') === true;
      if (isPage) pages += 1;
      if (isPage && pages === 3) continue;
      pair.deliver(frame);
      if (isPage && pages === 4) pair.deliver(frame);
    }
    expect(to.state()).toBe(from.state());
    expect(count(pair, 'transfer ')).toBe(2);
  });

  it.each([
    ['a page', 60], ['a page in parts', 9_000],
  ])('refuses %s that does not match its hash, keeps nothing of it, and accepts it when it comes undamaged', (_, chars) => {
    const from = server(20, chars);
    from.trim(20);
    if (chars > 60) from.pageBounds = { ...PAGE_BOUNDS };
    const to = new NaiveHolder('c');
    const client = side('c', to);
    const pair = new ExchangePair(side('s', from, 'updates'), client);
    pair.start();
    let pages = 0;
    for (pair.pump(1); pair.wire.length > 0; pair.pump(1)) {
      const frame = pair.wire.shift();
      if (frame === undefined) break;
      if (frame.text.startsWith('{"kind":"page"')) pages += 1;
      const isDamaged = pages === 3;
      pair.deliver(isDamaged ? { ...frame, text: frame.text.replace('xxxx', 'xxxy') } : frame);
    }
    expect(pair.fails).toMatchObject([{ code: 'page-damaged', sendingOnly: true }]);
    expect(to.log).toEqual([]);
    pair.right.start();
    pair.run();
    expect(to.state()).toBe(from.state());
  });

  it('keeps the pages of an interrupted transfer, and drops them when the commits arrive instead', () => {
    const from = server(20, 9_000);
    const near = new NaiveHolder('near');
    connect(from, near);
    from.trim(20);
    const client = side('c', new NaiveHolder('c'));
    const cut = new ExchangePair(side('s', from, 'updates'), client);
    cut.start();
    for (let i = 0; i < 9; i++) {
      cut.pump(1);
      cut.deliver(cut.wire.shift());
    }
    expect(client.staging.rows).toBe(2);
    const pair = new ExchangePair(side('near', near), client);
    pair.start();
    pair.run();
    expect([client.holder.csn, client.staging.rows]).toEqual([20, undefined]);
  });

  it('refuses a full transfer that is larger than the receiver may hold', () => {
    const from = server(20, 60);
    from.trim(20);
    const to = new NaiveHolder('c');
    const small = { ...side('c', to), staging: new PageStaging(1000) };
    const pair = new ExchangePair(side('s', from, 'updates'), small);
    pair.start();
    pair.run();
    expect(pair.fails).toMatchObject([{ code: 'transfer-too-large' }]);
    expect(to.log).toEqual([]);
  });

  it('does not send updates again that the server has settled, even if the client does not know that yet', () => {
    const from = server(0);
    const to = new NaiveHolder('c');
    const first = connect(from, to);
    for (let i = 0; i < 3; i++) to.write(i);
    first.news();
    from.commit(3);
    const again = connect(from, to);
    expect(count(again, 'updates')).toBe(0);
    expect(to.csn).toBe(3);
  });

  it('does not repeat the contents of an update in its commit if the receiver has the update, whoever sent it', () => {
    const from = server(0);
    const near = new NaiveHolder('near');
    const far = new NaiveHolder('far');
    const direct = connect(from, near);
    near.write(1);
    direct.news();
    const second = connect(from, far);
    expect(far.known(near.self)).toBe(1);
    from.commit(1);
    second.news();
    expect(far.log).toEqual(['near/1', 'csn 1']);
  });

  it('sends nothing and ignores everything after it was stopped', () => {
    const from = server(2);
    const to = new NaiveHolder('c');
    const pair = connect(from, to);
    pair.right.stop();
    pair.run();
    const said = pair.messages;
    from.write(1);
    from.commit(1);
    const late: SpaceMessage =
      { kind: 'commits', space: SPACE, history: 'h1', entries: from.entries.slice(-1) };
    pair.right.onMessage(late, 10);
    pair.news();
    pair.beat();
    pair.right.start();
    expect(pair.messages).toBe(said);
    expect(to.csn).toBe(2);
  });

  it('offers the current rows if an older offer was not answered for a minute', () => {
    const holder = server(limits.transferBehindEntries + 1);
    const offers: number[] = [];
    const exchange = new Exchange({
      space: SPACE, holder, wants: 'updates',
      out: (message) => (message.kind === 'transfer' ? offers.push(message.csn) : 10),
    });
    const summary = { history: '', csn: 0, vector: {} };
    exchange.onMessage({ kind: 'open', space: SPACE, round: 1, wants: 'all', summary, settledSeq: 0 }, 10);
    exchange.pump(1);
    exchange.pump(1);
    holder.write('later');
    holder.commit(1);
    for (let i = 0; i < limits.offerBeatsMax; i++) exchange.beat();
    const first = limits.transferBehindEntries + 1;
    expect(new Set(offers)).toEqual(new Set([first]));
    exchange.beat();
    expect(offers.at(-1)).toBe(first + 1);
  });

  it('holds back an update that must wait, with those that build on it, and lets others overtake them', () => {
    const [to, from, tab, late] = ['s', 'c', 'tab', 'late'].map((name) => new NaiveHolder(name, 'h1'));
    if (to === undefined || from === undefined || tab === undefined || late === undefined) return;
    from.write(1);
    from.write(2);
    // The first tab knows nothing of these two updates. The second one has seen them.
    from.receiveUpdates([tab.write(3)]);
    late.receiveUpdates(from.tentative.map(({ update }) => update));
    from.receiveUpdates([late.write(4)]);
    from.delayed.add('c/1');
    const pair = new ExchangePair(side('s', to, 'updates'), side('c', from));
    pair.start();
    pair.run();
    expect(to.log).toEqual(['tab/1']);
    from.write(5);
    pair.news();
    expect(to.log).toEqual(['tab/1']);
    from.delayed.clear();
    pair.news();
    expect(to.log).toEqual(['tab/1', 'c/1', 'c/2', 'late/1', 'c/3']);
  });

  it('notices a lost commit even if the other side has received an old question after a newer one', () => {
    const from = server(3);
    const to = new NaiveHolder('c');
    const pair = new ExchangePair(side('s', from, 'updates'), side('c', to));
    pair.start();
    const old = pair.wire.find((frame) => frame.to === pair.left);
    pair.run();
    pair.right.start();
    pair.run();
    pair.deliver(old);
    from.write();
    from.commit();
    pair.lose('s', 10);
    pair.news();
    expect(to.csn).toBe(3);
    pair.lose('s', 0);
    for (let i = 0; i < 3; i++) pair.beat();
    expect(to.state()).toBe(from.state());
  });

  it('does not send messages without end to a side that makes no progress', () => {
    const from = server(3);
    const to = new NaiveHolder('c');
    to.receiveCommits = () => ({ kind: 'gap' });
    const pair = connect(from, to);
    expect(pair.messages).toBeLessThan(40);
    const said = pair.messages;
    for (let i = 0; i < 10; i++) pair.beat();
    expect(pair.messages - said).toBeLessThan(150);
  });

  it('asks less and less often for an update that the peer names but does not send, and accepts it later', () => {
    const holder = server(1);
    const asked: number[] = [];
    const ghost = new NaiveHolder('ghost', 'h1');
    const body = ghost.write('after all');
    const exchange = new Exchange({
      space: SPACE, holder, wants: 'updates', staging: new PageStaging(), self: holder.self,
      peer: ghost.self, failed: () => undefined,
      out: (message) => {
        if (message.kind === 'open') asked.push(message.round);
        return 10;
      },
    });
    const beats = (count: number): number => {
      const before = asked.length;
      for (let i = 0; i < count; i++) {
        exchange.beat();
        for (let told = 0; told !== asked.length;) {
          told = asked.length;
          exchange.onMessage({
            kind: 'opened', space: SPACE, round: asked.at(-1) ?? 0, settledSeq: 0, completion: 1,
            summary: { history: 'h1', csn: 1, vector: { [ghost.self]: 1 } },
          }, 10);
        }
      }
      return asked.length - before;
    };
    exchange.start();
    expect(beats(6)).toBeGreaterThan(5);
    beats(600);
    expect(beats(600)).toBeLessThan(25);
    exchange.onMessage({ kind: 'updates', space: SPACE, updates: [body] }, 10);
    expect(holder.tentative.map(({ update }) => update.args)).toEqual(['after all']);
    beats(60);
    expect(beats(60)).toBe(0);
  });
});

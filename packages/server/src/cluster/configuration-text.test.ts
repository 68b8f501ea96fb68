import { describe, expect, test } from 'vitest';
import type { SpaceId } from '@oxbow/sdk/internal';
import { decodeClusterMessage, encodeClusterMessage, type ClusterMessage } from './cluster-message.js';
import { mustListed, parseNodeList } from './node-list.js';
import { isMemberId, makeMemberId, nameOfMember } from './node-name.js';

describe('a list of nodes', () => {
  test('is sorted by name, whatever its original order', () => {
    const list = parseNodeList('b=10.0.0.2:8701, a=host.example:8701,c=[::1]:8703');
    expect([...list].map(([name, { peerAddress }]) => `${name}=${peerAddress}`))
      .toEqual(['a=host.example:8701', 'b=10.0.0.2:8701', 'c=[::1]:8703']);
  });

  const flaws: [text: string, why: RegExp][] = [
    ['a', /'a' is not name=host:port/],
    ['a=h:1,', /'' is not name=host:port/],
    ['a=h:1=2', /not name=host:port/],
    ['A=h:1', /'A' is not a valid name/],
    ['-a=h:1', /not a valid name/],
    [`${'a'.repeat(33)}=h:1`, /not a valid name/],
    ['a=h:1,a=h:2', /'a' is listed twice/],
    ['a=h:1,b=h:1', /'a' and 'b' have the same address/],
    ['a=h', /'h', the address of 'a', is not host:port/],
    ['a=h:0', /not host:port/],
    ['a=h:70000', /not host:port/],
    ['a=::1:80', /not host:port/],
    [Array.from({ length: 65 }, (_, i) => `n${i}=h:${i + 1}`).join(','), /names 65 nodes, more than 64/],
  ];
  for (const [text, why] of flaws) {
    test(`is refused: ${text.slice(0, 40)}`, () => {
      expect(() => parseNodeList(text)).toThrow(expect.objectContaining({ code: 'config-invalid' }));
      expect(() => parseNodeList(text)).toThrow(why);
    });
  }

  test('must contain the node itself, and the error names the listed nodes', () => {
    const list = parseNodeList('a=h:1,b=h:2');
    expect(mustListed(list, 'b').peerAddress).toBe('h:2');
    expect(() => mustListed(list, 'bb')).toThrow(/'bb', is not in it \(it names a, b\)/);
  });
});

test('a member id contains the name of its node', () => {
  const id = makeMemberId('node-1', 'abcdef12');
  expect([id, nameOfMember(id)]).toEqual(['node-1.abcdef12', 'node-1']);
  expect(['', 'a', 'a.', 'a.short', 'a.ABCDEFGH', 'a.abcdefgh.x', '.abcdefgh', 7].some(isMemberId)).toBe(false);
});

describe('messages between the nodes of a cluster', () => {
  const id = makeMemberId('a', 'abcdef12');
  const member = { id, name: 'a', peerAddress: 'h:1', clientUrl: 'ws://h/sync' };
  const announce: ClusterMessage = {
    kind: 'announce', id, peerAddress: 'h:1', clientUrl: 'ws://h/sync', standing: 'fresh',
    cluster: undefined, list: ['a'], version: '1', members: undefined,
  };
  const form: ClusterMessage = {
    kind: 'form', cluster: 'k', you: id, first: { number: 0, fromSlot: 1, voters: [member], learners: [] },
  };

  const position: ClusterMessage = {
    kind: 'position', chosenSlot: 9, appliedSlot: 7, leader: id, fsyncMs: 0.4, loopLagMs: 1, wallMs: 5,
  };

  test('arrive with the same content', () => {
    // reason: this is a valid name of a space.
    const space = 'home/ann' as SpaceId;
    const ofGroup = { ...announce, standing: 'member', cluster: 'k', members: [member] } as const;
    const given = { ...announce, wasGivenState: true, logFormat: 1, labels: { machine: 'm1' } } as const;
    const troubled = { ...position, leader: undefined, isDisputed: true, lacksState: true, stuck: [{ space, home: space, group: 3 }], logs: [[3, 9, 7]] } as const;
    const exchanges = [
      { kind: 'barrier', tag: 3 }, { kind: 'barrier-slot', tag: 3, slot: 9 },
      { kind: 'barrier-slot', tag: 3, slot: undefined },
      { kind: 'order', tag: 4, what: 'remove', name: 'b', isForced: true },
      { kind: 'order', tag: 4, what: 'remove', name: 'b' }, { kind: 'order', tag: 4, what: 'drain', name: 'b' },
      { kind: 'order-result', tag: 4, code: 'done', message: "'b' is removed." },
      { kind: 'time-question', tag: 5, listNumber: -1 },
      { kind: 'time-answer', tag: 5, clockUs: undefined, guessUs: 7, wallAheadUs: 0, listNumber: 1, newerList: undefined },
      { kind: 'time-answer', tag: 5, clockUs: 1.7e15, wallAheadUs: -3, wallErrorUs: 9, listNumber: 0, newerList: { number: 0, ids: [id] } },
    ] as const;
    for (const message of [announce, ofGroup, given, form, position, troubled, ...exchanges]) {
      expect(decodeClusterMessage(encodeClusterMessage(message))).toEqual(message);
    }
  });

  test('are refused or still valid if one field is changed, and never cause an exception', () => {
    const values = [undefined, null, -1, 1.5, '', 'x'.repeat(600), '\n', [], {}, ['A'], true];
    for (const message of [announce, form, position]) {
      for (const field of Object.keys(message)) {
        for (const value of values) {
          const read = decodeClusterMessage(JSON.stringify({ ...message, [field]: value }));
          if (read !== undefined) expect(decodeClusterMessage(encodeClusterMessage(read))).toEqual(read);
        }
      }
    }
    for (const text of ['', 'x', 'null', '[]', '{}', '"announce"', `"${'x'.repeat(70_000)}"`]) {
      expect(decodeClusterMessage(text)).toBeUndefined();
    }
    const strange = { ...form, first: { ...form.first, voters: [{ ...member, id: 'nobody' }] } };
    expect(decodeClusterMessage(JSON.stringify(strange))).toBeUndefined();
  });
});

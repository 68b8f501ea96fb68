import { expect, it } from 'vitest';
import { encodeCertificate, type ReplicaId, type SpaceId } from '../../../../protocol/index.js';
import type { Change } from '../../../../replica/primitives/outputs.js';
import { Certificates, type Certified } from './certificates.js';

// reason: tests name their own spaces and replicas.
const TEAM = 'team' as SpaceId;
const ANN = 'ann' as ReplicaId;

function certified(right: 'r' | 'rw', issuedAt: number, signature: string): Certified {
  const certificate = {
    app: 'test', space: TEAM, replica: ANN, key: 'key', user: 'ann', right, rights: '',
    appVersion: 1, issuedAt, endsAt: 1_000,
  };
  return { certificate, signed: { text: encodeCertificate(certificate), signature } };
}

/** Keeps the certificates, and returns what is known after the program has started again. */
function restarted(...all: readonly Certified[]): Certificates {
  const disk = new Map<string, string>();
  const save = ({ ops }: Change): void => {
    for (const op of ops) if (op.kind === 'put') disk.set(op.key, op.value);
  };
  const before = new Certificates();
  for (const one of all) before.keep(one, { save });
  const after = new Certificates();
  after.read(TEAM, [...disk]);
  return after;
}

it('a certificate that comes again with another signature does not replace the checked one', () => {
  const known = restarted(certified('rw', 1, 'checked'), certified('rw', 1, 'unchecked'));
  expect(known.of(TEAM, ANN)?.signed.signature).toBe('checked');
});

it('an older certificate still proves updates if the newest one does not allow writing', () => {
  for (const all of [
    [certified('rw', 1, 'old'), certified('r', 2, 'new')],
    [certified('r', 2, 'new'), certified('rw', 1, 'old')],
  ]) {
    const known = restarted(...all);
    expect(known.of(TEAM, ANN)?.signed.signature).toBe('new');
    expect(known.authorOf(TEAM, ANN)?.signed.signature).toBe('old');
  }
  expect(restarted(certified('r', 1, 'only')).authorOf(TEAM, ANN)).toBeUndefined();
});

it("a former server's certificate must be checked again, also after a restart", () => {
  const disk = new Map<string, string>();
  const save = ({ ops }: Change): void => {
    for (const op of ops) if (op.kind === 'put') disk.set(op.key, op.value);
  };
  const start = (keys: readonly string[] = []): Certificates => {
    const known = new Certificates();
    known.trust(keys);
    known.read(TEAM, [...disk]);
    return known;
  };
  const old = certified('rw', 1, 'by the group');
  const known = start(['group']);
  known.keep(old, { save });
  expect([start(), start(['group', 'next']), start(['server'])].map((one) => one.isChecked(old)))
    .toEqual([true, true, false]);
  known.trust(['server']);
  known.keep(certified('r', 0, 'older'), { save });
  expect([known, start(), start(['server'])].map((one) => one.isChecked(old))).toEqual([false, false, false]);
});

import { expect, it } from 'vitest';
import { aboutCaller, addressText, answerAt, offerOf, partsOf, passwordOf } from './fixed-address.js';
import { credentialsOf, descriptionOf } from './invitation.js';

const BOX = 'A'.repeat(43);
const CALLER = `-_${'b'.repeat(40)}A`;
const PASSWORD = 'f00d'.repeat(16);
const PROOF = '0123456789abcdef'.repeat(2);

it('a caller and the replica at a fixed address learn each other’s description from one packet', () => {
  const address = addressText(
    { password: PASSWORD, fingerprint: BOX }, ['192.0.2.7!4100', 'office.local!4100'],
  );
  expect(passwordOf(address)).toBe(PASSWORD);
  const offer = descriptionOf(`o name ${'p'.repeat(24)} ${CALLER} 192.0.2.9!50000`, 'offer');
  const about = aboutCaller(offer.sdp);
  const { sdp } = answerAt(address, PROOF, about);
  expect(sdp).toContain(' 192.0.2.7 4100 typ host');
  const { name: called = '', ...box } = credentialsOf(sdp) ?? {};
  expect(box).toEqual({ password: PASSWORD, fingerprint: BOX });

  const call = { called, caller: 'name', from: '192.0.2.9!50000' };
  expect(partsOf(call)).toEqual({ proof: PROOF, about });
  expect(offerOf(call)).toEqual(offer);
  expect(() => offerOf({ ...call, called: 'anything' })).toThrow('no invitation');
});

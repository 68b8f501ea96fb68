import type { Across, Space } from '@oxbow/sdk';
import { useConflicts } from '@oxbow/sdk/react';
import type { Inspections } from '../../model/app.js';
import { reasonOf } from './wording.js';

/** Changes that looked fine on this device, and that the server has rejected. */
export function Refusals({ of }: { of: Space<Inspections> | Across<Inspections> }) {
  return useConflicts(of).map((conflict) => {
    const { id, name, outcome } = conflict;
    return outcome.kind === 'rejected' && (
      <p key={`${id.replica}/${id.seq}/${conflict.askedAt}`} role="alert" className="notice">
        <span>Your change “{name}” was undone. {reasonOf(outcome.code)}</span>
        <button onClick={() => conflict.dismiss()}>Dismiss</button>
      </p>
    );
  });
}

/** Says why work is not sent if the user has lost the right to it, and offers to discard it. */
import { useHealth } from '@oxbow/sdk/react';
import { useEffect, useState } from 'react';
import { startAfresh, useDevice } from '../session/device.js';
import { keepTidy, unsentOf } from '../session/tidying.js';

export function RefusedWork() {
  const device = useDevice();
  const [refused, setRefused] = useState(0);
  const [isAsking, beAsking] = useState(false);
  const unsent = useHealth(device.replica, unsentOf);
  const isOnline = useHealth(device.replica, (health) => health.online);
  useEffect(() => {
    const stop = new AbortController();
    void keepTidy(device, stop.signal, setRefused);
    return () => stop.abort();
  }, [device]);

  // A single update cannot be deleted, so the whole store goes. No other work may be in it, and
  // the server must be there to fill it again. `confirm()` would block the page, so it would miss
  // new work in another window.
  const mayDiscard = isOnline && unsent === refused;
  function discard() {
    startAfresh(device).catch((error: Error) => alert(`Cannot discard: ${error.message}`));
  }

  if (refused === 0) return null;
  return (
    <p role="alert" className="notice">
      <span>
        {refused === 1 ? '1 change' : `${refused} changes`} cannot be sent, because you are no
        longer an inspector at a site. If a manager invites you again, the work goes out.
      </span>
      <button disabled={!mayDiscard && !isAsking} onClick={() => beAsking(!isAsking)}>
        {isAsking ? 'Keep' : 'Discard'}
      </button>
      {isAsking && <button disabled={!mayDiscard} onClick={discard}>Delete for good</button>}
    </p>
  );
}

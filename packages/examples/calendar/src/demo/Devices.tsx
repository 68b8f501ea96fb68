/** The two devices side by side, with the server above them and their direct connection below. */
import { useCallback, useEffect, useState } from 'react';
import { PEOPLE } from '../sample/people.js';
import { roomColour } from '../view/basics/colour.js';
import { useStore } from '../view/basics/useStore.js';
import { DEVICE_EVENT, type Device } from './device/device.js';
import { SHOWN, type Shown, type Stage, type StageState } from './stage.js';

export interface DevicesProps {
  readonly stage: Stage;
  addressOf(who: Shown): string;
}

function Frame({ stage, who, addressOf }: DevicesProps & { readonly who: Shown }) {
  const listen = useCallback((frame: HTMLIFrameElement) => {
    // reason: only DeviceScreen.tsx sends this event.
    const report = (event: Event): void => stage.report(who, (event as CustomEvent<Device>).detail);
    frame.addEventListener(DEVICE_EVENT, report);
    return () => frame.removeEventListener(DEVICE_EVENT, report);
  }, [stage, who]);
  const isLoading = useStore(stage)[who]?.isLoading ?? true;
  return (
    <div className="frame">
      {isLoading && (
        <div className="placeholder" data-testid="placeholder">
          <div className="shimmer" aria-hidden="true" />
          <p role="status">Opening {PEOPLE[who].name}’s calendar…</p>
        </div>
      )}
      <iframe ref={listen} name={who} title={`${PEOPLE[who].name}’s calendar`} src={addressOf(who)} />
    </div>
  );
}

function peersText(hasPeers: boolean, isInUse: boolean): string {
  if (!hasPeers) return 'No direct connection';
  return isInUse ? 'Syncing directly over WebRTC' : 'Direct connection ready';
}

/** So long a device may take to connect, before the switch says that the server is down. */
const CONNECT_MS = 2_000;

/** `down`: the switch is on, but no device that tries to reach the server gets an answer. */
function usePosition(state: StageState): 'on' | 'off' | 'down' {
  const trying = SHOWN.flatMap((who) => state[who] ?? []).filter(({ isOffline }) => !isOffline);
  const isSilent = state.isServerUp && trying.length > 0 && !trying.some((one) => one.hasServer);
  const [isLate, beLate] = useState(false);
  useEffect(() => {
    beLate(false);
    const timer = isSilent ? setTimeout(() => beLate(true), CONNECT_MS) : undefined;
    return () => clearTimeout(timer);
  }, [isSilent]);
  if (!state.isServerUp) return 'off';
  return isSilent && isLate ? 'down' : 'on';
}

export function Devices(props: DevicesProps) {
  const { stage } = props;
  const state = useStore(stage);
  const position = usePosition(state);
  const hasPeers = stage.areBoth(({ hasPeer }) => hasPeer);
  const isInUse = hasPeers && stage.areBoth(({ hasServer }) => !hasServer);
  return (
    <section className="devices" aria-label="The two devices">
      <button
        type="button"
        role="switch"
        className="server"
        aria-checked={state.isServerUp}
        data-position={position}
        data-testid="server-switch"
        onClick={() => stage.setServer(!state.isServerUp)}
      >
        Server
        <span className="track" aria-hidden="true" />
        <span className="position" aria-hidden={position !== 'down'}>{position}</span>
      </button>
      {SHOWN.map((who) => (
        <div key={who} className={`device is-${who}`} style={roomColour(PEOPLE[who].colour)}>
          <h2>
            <span className="avatar" aria-hidden="true">{PEOPLE[who].name[0]}</span>
            {PEOPLE[who].name}
            <span className="wire" data-live={state.isServerUp && state[who]?.hasServer === true} />
          </h2>
          <Frame {...props} who={who} />
        </div>
      ))}
      <p className="peers" data-testid="peers" data-ready={hasPeers} data-live={isInUse}>
        <span>{peersText(hasPeers, isInUse)}</span>
      </p>
    </section>
  );
}

/**
 * The whole page of a calendar without a server. It leads a device through its life: it starts or
 * joins a calendar, is a member, and may move to a server in the end.
 */
import { useCallback, useEffect, useState } from 'react';
import type { PageUpdate } from '../installed/update.js';
import { openSession, sessionOn } from '../session/open.js';
import type { Session } from '../session/session.js';
import type { ShownZone } from '../stores/shown-zone.js';
import { CalendarScreen } from '../view/CalendarScreen.js';
import { FailedPage, LoadingPage } from '../view/pages.js';
import { ClockContext } from '../view/basics/useClock.js';
import { useOpening } from '../view/basics/useOpening.js';
import { useStore } from '../view/basics/useStore.js';
import { connecting } from './exchanges.js';
import './group.css';
import { GroupScreen } from './GroupScreen.js';
import { JoinPage } from './JoinPage.js';
import { knownAt, remember, watchKnown, type Known } from './known.js';
import { openDevice, storeOf, type Device } from './open.js';
import { RemovedPage, useRemoved } from './RemovedPage.js';
import { StartPage } from './StartPage.js';
import { useGroup } from './useGroup.js';

export interface GroupRootProps {
  /** Empty on the page that starts a calendar. */
  readonly title: string;
  readonly space: string;
  readonly zone: ShownZone;
  readonly update: PageUpdate;
}

/** An invitation has named the user, so the name cannot change. */
const SCREEN = { onRename: () => undefined, onLeave: () => location.assign('?group') };

export default function GroupRoot(props: GroupRootProps) {
  const { title, space, zone } = props;
  const clock = useStore(zone);
  const [known] = useState(() => knownAt(space));
  // All tabs share one replica, so they must move to the server together.
  useEffect(() => watchKnown(space, () => {
    if (String(knownAt(space)?.servers) !== String(known?.servers)) location.reload();
  }), [space, known]);
  if (!isSecureContext) {
    const message = 'Devices can connect only on a secure page. Open this page over https.';
    return <FailedPage code="peers-unsupported" message={message} onRetry={() => location.reload()} />;
  }
  if (title === '') return <StartPage />;
  return (
    <ClockContext value={clock}>
      {known?.servers === undefined
        ? <OnDevices {...props} />
        : <OnServer {...props} known={known} />}
    </ClockContext>
  );
}

function OnServer({ known, zone, update }: GroupRootProps & { readonly known: Known }) {
  const [opening, retry] = useOpening(useCallback(() => {
    const { space, me, servers = [] } = known;
    return openSession({ space, me, store: storeOf(space), serverUrls: servers, clock: zone });
  }, [known, zone]));
  if (opening.kind === 'opening') return <LoadingPage />;
  if (opening.kind === 'failed') return <FailedPage {...opening} onRetry={retry} />;
  const session = opening.opened;
  return <CalendarScreen heading={known.title} {...{ session, zone, update, ...SCREEN }} />;
}

function OnDevices(props: GroupRootProps) {
  const { space } = props;
  const [opening, retry] = useOpening(useCallback(async () => {
    const device = await openDevice(space, knownAt(space)?.me);
    return { ...device, close: () => device.replica.close() };
  }, [space]));
  if (opening.kind === 'opening') return <LoadingPage />;
  if (opening.kind === 'failed') return <FailedPage {...opening} onRetry={retry} />;
  return <JoinedOrNot {...props} device={opening.opened} />;
}

type DeviceProps = GroupRootProps & { readonly device: Device };

/** The replica stays open when the device has joined, because it has the link to the primary. */
function JoinedOrNot(props: DeviceProps) {
  const { title, space, device: { group } } = props;
  const { role, user } = useGroup(group);
  if (user === undefined || role === 'none' || role === 'joining') return <JoinPage {...{ title, space, group }} />;
  return <Joined {...props} me={user} />;
}

function Joined({ title, space, zone, update, device, me }: DeviceProps & { readonly me: string }) {
  const [opening] = useOpening(useCallback(async (): Promise<Session> => {
    remember({ ...knownAt(space), space, title, me });
    const session = await sessionOn(device.replica, 'confirming device', { space, me, clock: zone });
    return { ...session, nearby: session.nearby && connecting(device.group, session.nearby) };
  }, [device, space, title, me, zone]));
  const isRemoved = useRemoved(device.group, space);
  if (opening.kind === 'opening') return <LoadingPage />;
  if (opening.kind === 'failed') return <FailedPage {...opening} onRetry={() => location.reload()} />;
  const session = opening.opened;
  if (isRemoved) return <RemovedPage group={device.group} {...{ session, title }} />;
  return <GroupScreen group={device.group} {...{ session, title, zone, update, ...SCREEN }} />;
}

/** The calendar's screen, with the parts that say who the primary is and what is final. */
import type { Group } from '@oxbow/sdk/group';
import { useCallback, useEffect, useState, useSyncExternalStore } from 'react';
import { plural } from '../time/clock.js';
import { CalendarScreen, type CalendarScreenProps } from '../view/CalendarScreen.js';
import { useNearby, useSync } from '../view/status/hooks.js';
import { listed } from '../view/basics/names.js';
import { NearbyDialog, type Wording } from '../view/nearby/NearbyDialog.js';
import { Banner } from '../view/status/SyncStatus.js';
import { DeciderContext } from '../view/basics/useDecider.js';
import { InviteDialog } from './InviteDialog.js';
import { MembersDialog } from './MembersDialog.js';
import { MoveDialog } from './MoveDialog.js';
import type { GroupPanel, PanelProps } from './panels.js';
import { ClearDialog, RemoveDialog, SplitDialog, TakeOverDialog } from './questions.js';
import { useGroup } from './useGroup.js';
import { apartText, holderOf, inWords, problemOf } from './words.js';

export interface GroupScreenProps extends Omit<CalendarScreenProps, 'group' | 'heading'> {
  readonly title: string;
  readonly group: Group;
}

const CONNECTING: Wording = {
  title: 'Connect a device nearby',
  steps: [
    'Open “Connect a device nearby” on both members’ devices.',
    'Scan one device’s code with the other device, which then shows an answer code.',
  ],
  met: (names) => `Connected with ${names}.`,
};

export function GroupScreen({ title, group, ...screen }: GroupScreenProps) {
  const { session } = screen;
  const [panel, open] = useState<GroupPanel>();
  const onClose = (): void => open(undefined);
  const part = { title, group, session, state: useGroup(group), open, onClose };
  const { nearby, space } = session;
  return (
    <DeciderContext value="confirming device">
      <CalendarScreen
        {...screen}
        heading={title}
        group={{ section: <Section {...part} />, banner: <GroupBanner {...part} /> }}
      />
      {panel === 'connect' && nearby && (
        <NearbyDialog {...{ nearby, space, onClose }} wording={CONNECTING} scanned={undefined} />
      )}
      {panel === 'members' && <MembersDialog {...part} />}
      {panel === 'invite' && <InviteDialog {...part} />}
      {panel === 'take-over' && <TakeOverDialog {...part} />}
      {panel === 'split' && <SplitDialog {...part} />}
      {panel === 'move' && <MoveDialog {...part} />}
      {panel === 'clear' && <ClearDialog {...part} />}
      {typeof panel === 'object' && <RemoveDialog {...part} user={panel.remove} />}
    </DeciderContext>
  );
}

/** The part of the sidebar. */
function Section({ session, state, open }: PanelProps) {
  const people = useNearby(session);
  const isAlone = people.length === 0;
  const [problem, say] = useState<string>();
  // Members connect with each other, so that they go on together when the primary is closed. A
  // browser may allow that only after a scan, so try again at the first connection.
  useEffect(() => {
    session.replica.peers.prepare()
      .then(() => say(undefined), (error: unknown) => say(problemOf(error)));
  }, [session, isAlone]);
  return (
    <section aria-labelledby="group-heading" className="nearby">
      <header className="side-head">
        <h2 id="group-heading">Without a server</h2>
      </header>
      <dl
        className="roles"
        data-testid="group"
        data-role={state.role}
        data-primary={state.primary}
        data-deputy={state.deputy ?? ''}
      >
        <dt>Confirms</dt>
        <dd className="one-line">{holderOf(state, 'primary')}</dd>
        <dt>Can step in</dt>
        <dd className="one-line">{holderOf(state, 'deputy')}</dd>
      </dl>
      <p className="hint" role="status" data-testid="nearby" data-people={people.join(' ')}>
        {isAlone ? problem ?? 'Nobody is connected.' : `Connected with ${listed(people)}.`}
      </p>
      <button type="button" onClick={() => open('members')} data-testid="group-members" data-closes-menu>
        {state.role === 'primary' ? 'Invite and manage' : 'People and devices'}
      </button>
      <button type="button" onClick={() => open('connect')} data-testid="nearby-connect" data-closes-menu>
        Connect a device nearby
      </button>
    </section>
  );
}

interface News {
  readonly kind: 'split' | 'error' | 'exported' | 'apart' | 'no-members' | 'no-deputy';
  readonly headline: string;
  readonly text: string;
  readonly buttons: readonly (readonly [label: string, panel: GroupPanel])[];
}

/** The most urgent thing that the user should know about the group. */
function newsOf(
  { state }: PanelProps, nearby: readonly string[], waiting: number, isWithheld: boolean,
): News | undefined {
  const { role, primary = '', deputy, members, error } = state;
  if (state.split.length > 0) {
    const text = 'A room may be booked twice until you agree on one of them.';
    const headline = 'Two devices are confirming bookings.';
    return { kind: 'split', headline, text, buttons: [['Choose one device', 'split']] };
  }
  if (state.isExported) {
    const text = 'New bookings become final once you enter the server’s address on this device.';
    return { kind: 'exported', headline: 'The calendar is moving to a server.', text, buttons: [['Continue', 'move']] };
  }
  if (error !== undefined) {
    return { kind: 'error', headline: 'Something is wrong.', text: inWords(error), buttons: [] };
  }
  if (role !== 'primary' && !state.isReached) {
    const count = waiting === 0 ? '' : ` ${plural(waiting, 'change')} of yours ${waiting === 1 ? 'is' : 'are'} not final.`;
    return {
      kind: 'apart', headline: `${primary}’s device, which confirms the bookings, is not connected.`,
      text: apartText(state, nearby, isWithheld) + count,
      buttons: [['Connect', 'connect'], ...(role === 'deputy' ? [['Step in', 'take-over'] as const] : [])],
    };
  }
  if (role !== 'primary' || deputy !== undefined) return undefined;
  return members.length > 1
    ? {
      kind: 'no-deputy', headline: 'Nobody can step in for this device.', buttons: [['Choose a person', 'members']],
      text: 'If it is lost, nobody can make bookings final.',
    }
    : {
      kind: 'no-members', headline: 'This device confirms the bookings.', buttons: [['Invite a person', 'invite']],
      text: 'It has the only copy of the calendar.',
    };
}

function GroupBanner(props: PanelProps) {
  const sync = useSync(props.session);
  const nearby = useNearby(props.session);
  const { peers } = props.session.replica;
  const isWithheld = useSyncExternalStore(
    useCallback((fn) => peers.subscribe(fn), [peers]),
    () => peers.list.some(({ why }) => why !== undefined),
  );
  const news = newsOf(props, nearby, sync.waiting.length, isWithheld);
  const isWarning = news?.kind === 'split' || news?.kind === 'error';
  const isOrdinary = sync.byChoice || (sync.warning !== undefined && news?.kind !== 'exported');
  if (isOrdinary && !isWarning) return <Banner state={sync} nearby={nearby} />;
  if (news === undefined) return null;
  return (
    <aside
      className={isWarning ? 'banner is-group is-warning' : 'banner is-group'}
      aria-label="The devices of this calendar"
      data-testid="group-banner"
      data-kind={news.kind}
    >
      <p role={isWarning ? 'alert' : 'status'}><strong>{news.headline}</strong> {news.text}</p>
      {news.buttons.map(([label, panel]) => (
        <button key={label} type="button" onClick={() => props.open(panel)}>{label}</button>
      ))}
    </aside>
  );
}

/** The page of the cluster's demo: the story with its button, the nodes, and each act's figures. */
import { Icon } from '../../view/basics/icons.js';
import { onSingleClick } from '../../view/basics/second-click.js';
import { Mark } from '../../view/pages.js';
import { ACTS, ledBy, storedOn, type Chapter, type Snapshot } from '../snapshot.js';
import { Calendars, Transactions } from './Calendars.js';
import { Clocks } from './Clocks.js';
import { Exhibit } from './Exhibit.js';
import { CommitTimes, Log } from './Log.js';
import { Nodes, WithNodeNames } from './Nodes.js';
import { Ring } from './Ring.js';

interface Props {
  readonly snapshot: Snapshot;
  readonly isConnected: boolean;
  /** Opens a chapter, or continues the current act. */
  press(chapter?: Chapter): void;
}

const STOPPED = 'The cluster has stopped. Start it again with npm run cluster, and this page will reconnect.';

/** How far the new node has come, if the current step adds one. */
function progressOfJoin({ scene: { ringBefore }, cluster: { nodes, members, ring } }: Snapshot) {
  const name = ringBefore && nodes.find((node) => storedOn(ringBefore, node.name) === 0)?.name;
  if (ringBefore === undefined || name === undefined) return undefined;
  if (!members.includes(name)) return `Node ${name} is starting…`;
  const shareOf = (total: number): number => Math.floor(total / members.length);
  const [stored, led] = [storedOn(ring, name), ledBy(ring, name)];
  const toStore = shareOf(ringBefore.flatMap(({ voters }) => voters).length);
  if (stored < toStore) return `Node ${name} stores ${stored} of ${toStore}…`;
  return `Node ${name} leads ${led} of ${shareOf(ring.length)}…`;
}

function nextOf({ snapshot, isConnected, press }: Props) {
  const { chapter, scene, isBusy, hasFailed, calendarUrl } = snapshot;
  if (!isConnected) return { label: 'Waiting for the cluster…', go: () => undefined };
  if (isBusy) return { label: progressOfJoin(snapshot) ?? 'One moment…', go: () => undefined };
  if (hasFailed) return { label: 'Try again', go: () => press(chapter) };
  if (scene.next !== undefined) return { label: scene.next, go: () => press() };
  if (chapter === 'end') return { label: 'Open the calendar', go: () => void open(calendarUrl) };
  const following = ACTS[ACTS.findIndex(({ name }) => name === chapter) + 1];
  if (following === undefined) return { label: 'What next?', go: () => press('end') };
  const label = chapter === 'start' ? 'Start the first act' : 'On to the next act';
  return { label, go: () => press(following.name) };
}

function Story(props: Props) {
  const { snapshot: { chapter, scene, isBusy, hasFailed }, isConnected, press } = props;
  const act = ACTS.find(({ name }) => name === chapter);
  const next = nextOf(props);
  const isWaiting = isBusy || !isConnected;
  const isOver = act !== undefined && scene.next === undefined && !isWaiting && !hasFailed;
  return (
    <div className="story" data-at-end={chapter === 'end'}>
      <nav aria-label="Acts" className="acts">
        {ACTS.map(({ name }, index) => (
          <button
            key={name}
            type="button"
            aria-current={name === chapter ? 'step' : undefined}
            aria-disabled={isWaiting}
            onClick={onSingleClick(() => press(name))}
          >
            <span className="number">{index + 1}</span> {name}
          </button>
        ))}
      </nav>
      <section className="narration" aria-labelledby="act-title">
        <h2 id="act-title">
          {act?.title ?? (chapter === 'end' ? 'Your turn' : 'A cluster on your machine')}
        </h2>
        <p role="status" data-testid="narration" data-failed={hasFailed || !isConnected}>
          {isConnected ? <WithNodeNames text={scene.text} /> : STOPPED}
        </p>
        <div className="row">
          <button
            type="button"
            className="primary next"
            aria-disabled={isWaiting}
            data-testid="next-step"
            onClick={onSingleClick(next.go)}
          >
            {next.label}
            <Icon name="right" />
          </button>
          {isOver && (
            <button type="button" className="plain" onClick={onSingleClick(() => press(chapter))}>
              Replay
            </button>
          )}
        </div>
      </section>
      <Exhibit chapter={chapter} />
    </div>
  );
}

function Figures({ chapter, scene, cluster, bookings, isBusy }: Snapshot) {
  const { reading, transactions = [], ringBefore, showsClocks = false } = scene;
  if (reading !== undefined) {
    return (
      <>
        {showsClocks && <Clocks nodes={cluster.nodes} />}
        <Calendars {...{ reading, transactions }} ring={cluster.ring} />
        {!showsClocks && <Transactions transactions={transactions} readAt={reading.timestamp} />}
      </>
    );
  }
  if (isBusy && (chapter === 'Meetings' || chapter === 'Time')) return <div className="shimmer" />;
  return (
    <>
      {chapter === 'Failover' && bookings !== undefined
        ? <Log cluster={cluster} partition={bookings.partition} />
        : <Ring cluster={cluster} before={ringBefore} />}
      {bookings !== undefined && <CommitTimes bookings={bookings} />}
    </>
  );
}

export function ClusterDemo(props: Props) {
  const { snapshot, isConnected, press } = props;
  return (
    <div className="demo cluster-demo">
      <header className="masthead">
        <h1><Mark />Oxbow</h1>
        <p>The servers behind the sync: replicated with Paxos, sharded, and still consistent.</p>
        <div className="row">
          <button type="button" className="plain" onClick={() => press('start')}>Start over</button>
          <a href={snapshot.cluster.statusUrl} target="_blank" rel="noreferrer">Status page</a>
        </div>
      </header>
      <main>
        <Story {...props} />
        <div className="figures" data-chapter={snapshot.chapter} data-stale={!isConnected}>
          <Nodes cluster={snapshot.cluster} />
          <Figures {...snapshot} />
        </div>
      </main>
    </div>
  );
}

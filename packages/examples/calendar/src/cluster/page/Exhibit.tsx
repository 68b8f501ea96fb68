/** What stands below the text: the programme, how the current act works, or how to go on. */
import { ACTS, type Chapter } from '../snapshot.js';

type Point = readonly [title: string, text: string, code?: string];

const POINTS: Record<Chapter, readonly Point[]> = {
  start: ACTS.map(({ title, summary }) => [title, summary]),
  Failover: [
    ['The leader proposes', 'It runs the mutation, and sends the result to its followers.'],
    ['A majority commits', 'Whichever node fails, each committed entry survives on another.'],
    ['Clients send again', 'The new leader recognises a booking that it already has.'],
  ],
  Shards: [
    ['You give one command', 'Your app and its clients don’t change.', 'oxbow cluster add d'],
    ['Each shard splits off a share', 'A shard is a group of partitions with one Paxos log.'],
    ['The new node catches up', 'An old copy is dropped only when the new one is complete.'],
  ],
  Meetings: [
    ['Run without locks', 'The host’s shard reads the guest’s calendar and runs the mutation.'],
    ['Validate and prepare', 'The guest’s shard refuses if those rows have changed or are locked.'],
    ['Commit, or run again', 'One entry in the host’s log decides for both shards.'],
  ],
  Time: [
    ['Keep the past', 'You choose for how long.', 'oxbow serve --history 1d'],
    ['Read at a timestamp', 'The same timestamp always gives the same rows.', 'replica.read(spaces, query, { at })'],
  ],
  end: [
    ['Make an app of your own', 'It syncs between two windows in two minutes.', 'npm run create-minimal ../rooms'],
    ['Read the manual', 'Begin with “Clusters and high availability”.', 'npm run site'],
    ['See the devices’ side', 'Stop this demo, then work offline as two people.', 'npm start'],
  ],
};

export function Exhibit({ chapter }: { readonly chapter: Chapter }) {
  return (
    <figure className="exhibit">
      {chapter !== 'start' && chapter !== 'end' && <figcaption>How it works</figcaption>}
      <ol className="programme">
        {POINTS[chapter].map(([title, text, code]) => (
          <li key={title}><b>{title}</b>{text}{code && <code>{code}</code>}</li>
        ))}
      </ol>
    </figure>
  );
}

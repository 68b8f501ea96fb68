import { defineClient } from '@oxbow/sdk';
import { useConflicts, useLive, useReplica, useSpace } from '@oxbow/sdk/react';
import { createRoot } from 'react-dom/client';
import { v4 as uuid } from 'uuid';
import app from './app.ts';

const client = defineClient({
  app,
  url: '/sync',
  token: (user) => `dev:${user}`,
});

function Rooms({ user }: { user: string }) {
  const replica = useReplica(client, user);
  const team = useSpace(replica, 'team-42');
  const bookings = useLive(team, (tx) => tx.booking.index('bySlot').all());
  const conflicts = useConflicts(team);

  function book(hour: number) {
    const id = uuid();
    team?.mutate.book({ id, room: 'blue', hour, title: user, orElse: ['red'] });
  }

  if (!replica || !bookings) return <p>Opening…</p>;
  return (
    <>
      <h1>Rooms for {user}</h1>
      <label>
        <input
          type="checkbox"
          onChange={({ target }) =>
            target.checked ? replica.goOffline() : replica.goOnline()
          }
        />
        Work offline
      </label>
      <p>
        <button onClick={() => book(9)}>Book 9:00</button>
        <button onClick={() => book(10)}>Book 10:00</button>
      </p>
      <ul>
        {bookings.map(({ id, room, hour, title }) => (
          <li key={id}>{`${room} room, ${hour}:00, ${title}`}</li>
        ))}
      </ul>
      {conflicts.map((conflict) => (
        <p role="alert" key={`${conflict.id.replica}/${conflict.id.seq}`}>
          {conflict.outcome.kind === 'alternative'
            ? 'The blue room was taken, so you have the red one. '
            : `You did not get a room at ${conflict.args.hour}:00. `}
          <button onClick={() => conflict.dismiss()}>
            {conflict.outcome.kind === 'alternative' ? 'Keep it' : 'Discard'}
          </button>
        </p>
      ))}
    </>
  );
}

const user = new URLSearchParams(location.search).get('user') || 'ann';
const root = document.getElementById('root');
if (root) createRoot(root).render(<Rooms user={user} />);

/** The screen that a share link opens. Each link has a replica of its own, so it opens offline. */
import { defineClient } from '@oxbow/sdk';
import { useHealth, useLive, useReplica, useSpace } from '@oxbow/sdk/react';
import { workspaceSpace } from '@oxbow/sdk/workspaces';
import app from '../app/app.ts';
import { teamSpace } from '../app/base.ts';
import { loadDeployedVersion } from '../frame/NewVersion.tsx';
import { Card } from '../kit/Form.tsx';
import { navigate } from '../kit/hash.ts';
import { Notice } from '../kit/Notice.tsx';
import { errorInWords, whyNotLoaded } from '../kit/reasons.ts';
import { Content } from '../workspaces/Content.tsx';
import { readCode, TOKEN_PREFIX } from './code.ts';

const codes = new Map<string, string>();

// With a name of its own, this client leaves a signed-in user's replica alone.
const client = defineClient({
  app,
  name: `${app.name}-visitor`,
  url: '/sync',
  token: (visitor) => TOKEN_PREFIX + codes.get(visitor),
});

export default function Visit({ code }: { code: string }) {
  const link = readCode(code);
  if (!link) return <Card title="This link is incomplete" hint="Copy the whole link." />;
  codes.set(link.visitor, code);
  return <Shared key={link.visitor} {...link} />;
}

function Shared({ workspace, visitor }: { workspace: string; visitor: string }) {
  const replica = useReplica(client, visitor);
  const people = useSpace(replica, workspaceSpace(workspace));
  const team = useSpace(replica, teamSpace(workspace));
  const name = useLive(people, (tx) => tx.workspace.get(workspace)?.name);
  const health = useHealth(people);
  const isOutdated = useHealth(team, ({ reloadRequired }) => reloadRequired);

  async function forget() {
    await client.signOut(visitor, { discard: true });
    navigate({});
  }

  if (!people || !team || !health) return null;
  const { online, stalled } = health;
  if (isOutdated) {
    return (
      <Notice button="Reload" onClick={loadDeployedVersion}>
        This page is out of date, and must be reloaded.
      </Notice>
    );
  }
  if (stalled?.code === 'access-ended') {
    const hint =
      'If it was made offline, it opens once its sender has synced. Otherwise it has ended.';
    return <Card title="This link is not active" hint={hint} />;
  }
  if (name === undefined) return <p className="hint">{whyNotLoaded('This link', health)}</p>;
  return (
    <>
      <header className="row">
        <span role="status" className={online ? 'online' : ''}>
          <b>{name}</b> · Read-only · {online ? 'Online' : 'Offline'}
        </span>
        <button onClick={() => forget().catch((error) => alert(errorInWords(error)))}>
          Remove from this device
        </button>
      </header>
      <Content people={people} team={team} user={{ id: visitor, name: '', email: '' }} isReadOnly />
    </>
  );
}

/** A job's description, which several people can edit at the same time, and its attachment. */
import { files } from '@oxbow/sdk/files';
import { useFile } from '@oxbow/sdk/react';
import { lazy, useState } from 'react';
import { Unfold } from '../kit/Notice.tsx';
import type { Job } from './app.ts';
import type { Space } from './screen.ts';

// The first screen does not need the editor, so it loads when a job is opened.
const Description = lazy(() => import('./Description.tsx').catch(() => ({ default: NoEditor })));

function NoEditor(_props: { team: Space; id: string; canChange: boolean }) {
  return <p role="alert">The editor could not be loaded. Reload once your changes have synced.</p>;
}

interface JobProps {
  team: Space;
  job: Job;
  canChange: boolean;
}

export function Details(props: JobProps) {
  const { team, job, canChange } = props;
  return (
    <Unfold summary={job.title}>
      <Description team={team} id={job.id} canChange={canChange} />
      <Attachment {...props} />
    </Unfold>
  );
}

function Attachment({ team, job, canChange }: JobProps) {
  const { id, attachment } = job;
  const { url } = useFile(files(team), attachment?.file);
  const [error, setError] = useState<Error>();

  async function attach(chosen: File | undefined) {
    if (chosen === undefined) return;
    setError(undefined);
    // The row stores only the file's ID. The file is uploaded once there is a connection.
    const file = await files(team).add(chosen);
    team.mutate.attach({ id, attachment: { file, name: chosen.name } });
  }

  return (
    <>
      {attachment && (
        <p>
          <a href={url} download={attachment.name}>
            {attachment.name}
          </a>
          {!url && ' (not downloaded yet)'}
        </p>
      )}
      {canChange && (
        <input
          type="file"
          aria-label="Attachment"
          onChange={({ target }) => attach(target.files?.[0]).catch(setError)}
        />
      )}
      {error && <p role="alert">{error.message}</p>}
    </>
  );
}

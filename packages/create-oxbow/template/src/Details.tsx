/** A job's description, which several people can edit at the same time, and its attachment. */
import type { RowOf } from '@oxbow/sdk';
import { files } from '@oxbow/sdk/files';
import { useFile } from '@oxbow/sdk/react';
import { bindTextarea, openText } from '@oxbow/sdk/text';
import { useCallback, useState } from 'react';
import type app from './app.ts';
import type { Space } from './session.ts';

interface JobProps {
  team: Space;
  job: RowOf<typeof app, 'job'>;
}

export function Details({ team, job }: JobProps) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>{job.title}</summary>
      {isOpen && (
        <>
          <Description team={team} job={job} />
          <Attachment team={team} job={job} />
        </>
      )}
    </details>
  );
}

function Description({ team, job }: JobProps) {
  const bind = useCallback(
    (element: HTMLTextAreaElement) => {
      const text = openText(team, 'describe', job.id);
      bindTextarea(text, element);
      return () => text.close();
    },
    [team, job.id],
  );
  return <textarea ref={bind} aria-label="Description" placeholder="Description" rows={3} />;
}

function Attachment({ team, job }: JobProps) {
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
      <input
        type="file"
        aria-label="Attachment"
        onChange={({ target }) => attach(target.files?.[0]).catch(setError)}
      />
      {error && <p role="alert">{error.message}</p>}
    </>
  );
}

/** A job's description, which several people can edit at the same time, and its attachment. */
import { files } from '@oxbow/sdk/files';
import { lazy, useState } from 'react';
import { FileLink } from '../kit/FileLink.tsx';
import { Unfold } from '../kit/Notice.tsx';
import { errorInWords } from '../kit/reasons.ts';
import type { Job } from './app.ts';
import { base } from './base.ts';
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
  const [problem, setProblem] = useState('');
  const showError = (error: unknown) => setProblem(errorInWords(error));

  async function attach(chosen: File | undefined) {
    if (chosen === undefined) return;
    setProblem('');
    if (chosen.size > base.files.bytesMax) {
      throw new Error(`Choose a file of up to ${base.files.bytesMax / 1_000_000} MB.`);
    }
    // The row stores only the file's ID. The file is uploaded once there is a connection.
    const file = await files(team).add(chosen);
    team.mutate.attach({ id, attachment: { file, name: chosen.name } });
  }

  async function remove({ file, name }: NonNullable<Job['attachment']>) {
    if (!confirm(`Remove “${name}”? This cannot be undone.`)) return;
    team.mutate.attach({ id, replaces: { file, name } });
    await files(team).cancel(file);
  }

  return (
    <>
      {attachment && (
        <p className="row wrapping">
          <FileLink space={team} {...attachment} />
          {canChange && (
            <button onClick={() => remove(attachment).catch(showError)}>Remove the file</button>
          )}
        </p>
      )}
      {canChange && !attachment && (
        <input
          type="file"
          aria-label="Attachment"
          onChange={({ target }) => attach(target.files?.[0]).catch(showError)}
        />
      )}
      {problem && <p role="alert">{problem}</p>}
    </>
  );
}

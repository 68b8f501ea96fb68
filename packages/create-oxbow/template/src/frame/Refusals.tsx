/**
 * Tells the user about their changes that did not turn out as they asked. There is one notice for
 * each kind, however many changes it has, and it unfolds to show each of them.
 */
import { files } from '@oxbow/sdk/files';
import type { Refusal, RefusalKind, Refusals as Handling } from '@oxbow/sdk/forms';
import { useRefusals } from '@oxbow/sdk/forms/react';
import { useLive, useSpace } from '@oxbow/sdk/react';
import { membersSpaceOf } from '@oxbow/sdk/workspaces';
import { useMemo, type ReactNode } from 'react';
import type { Session, Space } from '../account/session.ts';
import { FORMS } from '../app/forms.ts';
import { FileLink } from '../kit/FileLink.tsx';
import { openForm } from '../kit/forms.ts';
import { countOf, Unfold } from '../kit/Notice.tsx';
import { errorInWords, reasonOf } from '../kit/reasons.ts';
import { ALL_SENTENCES, namesWith } from './sentences.ts';

/** Sending a share link again after a restore could revive one that was revoked. */
const OPTIONS = { forms: FORMS, sentences: ALL_SENTENCES, finalCodes: ['link-ended', 'yours'] };

export function headline(kind: RefusalKind, count: number): string {
  const changes = countOf(count, 'change');
  const restored = 'The server was restored from a backup';
  return {
    rejected: count === 1 ? 'Your change was not saved.' : `${changes} were not saved.`,
    redundant: `${changes} of yours turned out to be needless, because another change had saved the same.`,
    merged: `A part of ${changes} of yours may be missing, because somebody else made one too.`,
    alternative: 'Your first choice was taken, so you got another.',
    'rolled-back': `${restored} and has lost ${changes} of yours.`,
    changed: `${restored}, and has saved ${changes} of yours again. The result may be different now, so please check it.`,
    uncertain: `The server cannot confirm ${changes} of yours. Please check your recent work.`,
    pending: `${changes} of yours cannot be made right now, but may still be saved when you sync.`,
    waiting: `The server is getting lost work back. This device keeps ${changes} of yours until earlier work of your teammates has arrived.`,
    unsendable: `${changes} cannot be sent to a workspace that you can no longer edit.`,
  }[kind];
}

interface Place {
  replica: Session['replica'];
  /** The name of the space. */
  name: string;
}

export function useRefusalsIn({ replica, name }: Place) {
  const space = useSpace(replica, name);
  // The user's home belongs to no workspace, and has no members.
  const people = useSpace(replica, name.startsWith('{') ? membersSpaceOf(name) : name);
  const members = useLive(people, (tx) => tx.member.all());
  const nameOf = useMemo(() => namesWith(members), [members]);
  return { space, handling: useRefusals(replica, space, { ...OPTIONS, nameOf }) };
}

interface RefusalsProps extends Place {
  /** The kinds that another notice explains. */
  except: readonly RefusalKind[];
  /** False if the space's workspace is not in the user's list, so that no form can open. */
  hasForms: boolean;
}

export function Refusals({ except, hasForms, ...place }: RefusalsProps) {
  const { space, handling } = useRefusalsIn(place);
  const kinds = new Set(handling.list.map(({ kind }) => kind));
  for (const kind of except) kinds.delete(kind);

  return [...kinds].map((kind) => {
    const changes = handling.list.filter((change) => change.kind === kind);
    const only = changes.length === 1 ? changes[0] : undefined;
    const buttonsFor = (chosen: Refusal[]) => (
      <Buttons space={space} handling={handling} kind={kind} changes={chosen} hasForms={hasForms} />
    );
    return (
      <div key={kind} role="alert" className="wrapping">
        <span>
          {headline(kind, changes.length)} {only && reasonFor(only)}
        </span>
        {only && <Change space={space} change={only} />}
        {buttonsFor(changes)}
        {!only && (
          <Unfold summary="Show each change">
            {changes.map((change) => (
              <Change key={change.key} space={space} change={change} reason={reasonFor(change)}>
                {buttonsFor([change])}
              </Change>
            ))}
          </Unfold>
        )}
      </div>
    );
  });
}

/** The other kinds may be rejected only for lack of rows on this device, which would mislead. */
function reasonFor({ kind, rejection }: Refusal): string | undefined {
  return rejection && (kind === 'rejected' || kind === 'pending') ? reasonOf(rejection) : undefined;
}

interface ChangeProps {
  space: Space;
  change: Refusal;
  reason?: string;
  children?: ReactNode;
}

/** A refused change may hold the only copy of what the user wrote or attached. */
export function Change({ space, change, reason, children }: ChangeProps) {
  return (
    <div className="change row wrapping">
      <span>
        {reason && <b>{reason}</b>}
        {change.sentence ?? 'You made this change with another version of the app.'}
        {change.words && <q>{change.words}</q>}
        {change.files.map((file) => (
          <FileLink key={file.file} space={space} {...file} />
        ))}
        {change.isSuperseded && <i>You changed this again, so the form has your later typing.</i>}
      </span>
      {children}
    </div>
  );
}

interface ButtonsProps {
  space: Space;
  handling: Handling;
  kind: RefusalKind;
  changes: readonly Refusal[];
  hasForms: boolean;
}

function Buttons({ space, handling, kind, changes, hasForms }: ButtonsProps) {
  const isOne = changes.length === 1;
  const count = countOf(changes.length, 'change');
  const edit = isOne && hasForms ? changes[0]?.editable : undefined;
  // Sent again, an edit of a field that has changed would only be refused again.
  const retriable = changes.filter(
    ({ canRetry, editable, rejection }) => canRetry && !(editable && rejection?.code === 'changed'),
  );

  function retry() {
    try {
      handling.retry(retriable);
    } catch (error) {
      alert(`${errorInWords(error)} Your change is kept.`);
    }
  }

  function discard() {
    if (!isOne && !confirm(`Permanently discard ${count}?`)) return;
    handling.dismiss(changes);
    // An upload that the server refuses would stay pending. An open form may still save its file.
    const unwanted = changes.flatMap((change) => (change.editable ? [] : change.files));
    for (const { file } of unwanted) files(space).cancel(file).catch(reportError);
  }

  // A pending change is sent whatever the user clicks, so no button may promise to discard it.
  if (kind === 'pending') return <button onClick={() => handling.hide(changes)}>Hide</button>;
  if (kind === 'waiting') return null;
  if (kind !== 'rejected' && kind !== 'rolled-back') {
    return <button onClick={() => handling.dismiss(changes)}>OK</button>;
  }
  return (
    <>
      {edit && <button onClick={() => openForm(space, edit.form, edit.id)}>Edit again</button>}
      {retriable.length > 0 && (
        <button onClick={retry}>{kind === 'rejected' ? 'Try again' : 'Send again'}</button>
      )}
      <button onClick={discard}>{isOne ? 'Discard the change' : `Discard ${count}`}</button>
    </>
  );
}

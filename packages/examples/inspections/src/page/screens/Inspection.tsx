/** The checklist of one inspection. Each tap is a mutation, so there is nothing to save. */
import type { Receipt } from '@oxbow/sdk';
import { useHealth, useLive, useRight, useSpace } from '@oxbow/sdk/react';
import { monthSpace, organisationSpace } from '../../model/spaces.js';
import { answerId, type Answer, type MySite } from '../../model/tables.js';
import { useDevice } from '../session/device.js';
import { siteLink } from './route.js';
import { dayName, momentName } from './wording.js';
import { StateBadge } from './InspectionList.js';
import { useIsManager } from './Members.js';
import { Note } from './Note.js';
import { Photos } from './Photos.js';
import { Refusals } from './Refusals.js';

export function InspectionScreen({ site, month, id }: { site: MySite; month: string; id: string }) {
  const { replica } = useDevice();
  const space = useSpace(replica, monthSpace(site.id, month));
  const organisation = useSpace(replica, organisationSpace(site.organisation));
  const inspection = useLive(space, (tx) => tx.inspection.get(id), [id]);
  const answers = useLive(space, (tx) => tx.answer.index('byInspection').get(id).all(), [id]);
  const checklists = useLive(organisation, (tx) => tx.checklist.all(), []);
  const isLoaded = useHealth(space, (health) => health.loaded);
  const mayWrite = useRight(space) === 'rw';
  const isManager = useIsManager(site);

  if (inspection === undefined) return <h1>{isLoaded ? 'Not found' : 'Not loaded yet'}</h1>;
  const { state, approval } = inspection;
  const checklist = checklists.find((one) => one.id === inspection.checklist);
  const isEditable = mayWrite && state === 'open';
  const left = inspection.questions - answers.length;
  return (
    <>
      <a className="back" href={siteLink(site.id, month)}>‹ {site.name}</a>
      <h1>{inspection.title}</h1>
      <p className="quiet">{dayName(inspection.due)} <StateBadge inspection={inspection} /></p>
      {approval !== null && <p>Approved by {approval.by} on {momentName(approval.at)}</p>}
      <Refusals of={space} />
      {checklist?.questions.map((text, question) => (
        <Question
          key={question} id={answerId(id, question)} text={text} isEditable={isEditable}
          answer={answers.find((answer) => answer.question === question)}
          onAnswer={(isOk, note) => space.mutate.answer({ inspection: id, question, isOk, note })}
        />
      ))}
      <Photos space={space} inspection={id} isEditable={isEditable} />
      {isEditable && (
        <button
          className="primary" disabled={left > 0}
          onClick={() => space.mutate.finish({ inspection: id })}
        >
          {left > 0 ? `${left} to answer` : 'Finish'}
        </button>
      )}
      {isManager && state === 'finished' && (
        <button className="primary" onClick={() => space.mutate.approve({ inspection: id })}>
          Approve
        </button>
      )}
    </>
  );
}

interface QuestionProps {
  readonly id: string;
  readonly text: string;
  readonly answer: Answer | undefined;
  readonly isEditable: boolean;
  readonly onAnswer: (isOk: boolean, note: string) => Receipt;
}

function Question({ id, text, answer, isEditable, onAnswer }: QuestionProps) {
  const { isOk, note = '' } = answer ?? {};
  return (
    <fieldset className="card question" aria-label={text} disabled={!isEditable}>
      <strong>{text}</strong>
      <button className="good" aria-pressed={isOk === true} onClick={() => onAnswer(true, '')}>
        OK
      </button>
      <button className="bad" aria-pressed={isOk === false} onClick={() => onAnswer(false, note)}>
        Fault
      </button>
      {!isEditable && note !== '' && <p>{note}</p>}
      {isEditable && isOk === false && (
        <Note id={id} note={note} onSave={(typed) => onAnswer(false, typed)} />
      )}
    </fieldset>
  );
}

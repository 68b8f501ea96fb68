/** The checklist of one inspection. Each tap is a mutation, so there is nothing to save. */
import { useHealth, useLive, useRight, useSpace } from '@oxbow/sdk/react';
import type { ReactNode } from 'react';
import { siteLink } from '../../model/links.js';
import { monthSpace, organisationSpace } from '../../model/spaces.js';
import type { MySite } from '../../model/tables.js';
import { useDevice } from '../session/device.js';
import { dayName, momentName } from './wording.js';
import { StateBadge } from './InspectionList.js';
import { useIsManager } from './Members.js';
import { Note, NoteField } from './Note.js';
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
  const NoteView = mayWrite && state !== 'approved' ? NoteField : Note;
  const left = inspection.questions - answers.length;
  return (
    <>
      <a className="back" href={siteLink(site.id, month)}>‹ {site.name}</a>
      <h1>{inspection.title}</h1>
      <p className="quiet">{dayName(inspection.due)} <StateBadge inspection={inspection} /></p>
      {approval !== null && <p>Approved by {approval.by} on {momentName(approval.at)}</p>}
      <Refusals of={space} />
      <div className="columns">
        <section aria-label="Questions">
          {checklist?.questions.map((text, question) => {
            const answer = answers.find((one) => one.question === question);
            return (
              <Question
                key={question} text={text} isEditable={isEditable} isOk={answer?.isOk}
                onAnswer={(isOk) => space.mutate.answer({ inspection: id, question, isOk })}
              >
                {answer?.isOk === false && <NoteView space={space} answer={answer} />}
              </Question>
            );
          })}
        </section>
        <div className="stack">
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
        </div>
      </div>
    </>
  );
}

interface QuestionProps {
  readonly text: string;
  /** Undefined: the question has no answer yet. */
  readonly isOk: boolean | undefined;
  readonly isEditable: boolean;
  readonly onAnswer: (isOk: boolean) => void;
  readonly children: ReactNode;
}

function Question({ text, isOk, isEditable, onAnswer, children }: QuestionProps) {
  const choice = (value: boolean) =>
    ({ 'aria-pressed': isOk === value, disabled: !isEditable, onClick: () => onAnswer(value) });
  return (
    <fieldset className="card question" aria-label={text}>
      <strong>{text}</strong>
      <button className="good" {...choice(true)}>OK</button>
      <button className="bad" {...choice(false)}>Fault</button>
      {children}
    </fieldset>
  );
}

/** The building blocks of the small screens: cards, forms and fields. */
import { useState, type ComponentProps, type ReactNode, type SubmitEvent } from 'react';

interface CardProps {
  title: string;
  hint?: ReactNode;
  children?: ReactNode;
}

export function Card({ title, hint, children }: CardProps) {
  return (
    <section className="card">
      <h1>{title}</h1>
      {hint && <p className="hint">{hint}</p>}
      {children}
    </section>
  );
}

interface FormProps {
  button: string;
  isDangerous?: boolean;
  /** An inline form fits on one line, and is cleared for the next entry once it has succeeded. */
  isInline?: boolean;
  /** If it throws, the form shows the message and keeps what the user has typed. */
  onSubmit: (form: FormData) => unknown;
  children?: ReactNode;
}

export function Form({ button, isDangerous, isInline, onSubmit, children }: FormProps) {
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState('');

  async function submit(event: SubmitEvent<HTMLFormElement>) {
    event.preventDefault();
    const form = event.currentTarget;
    setProblem('');
    setBusy(true);
    try {
      await onSubmit(new FormData(form));
      if (isInline) form.reset();
    } catch (error) {
      setProblem(error instanceof Error ? error.message : String(error));
    } finally {
      setBusy(false);
    }
  }

  return (
    <form onSubmit={submit} className={isInline ? 'row wrapping' : ''}>
      {children}
      {problem && <p role="alert">{problem}</p>}
      <button className={isDangerous ? 'danger' : 'primary'} disabled={isBusy}>
        {button}
      </button>
    </form>
  );
}

type FieldProps = ComponentProps<'input'> & { label: string };

export function Field({ label, ...input }: FieldProps) {
  return (
    <label className="field">
      {label}
      <input required {...input} />
    </label>
  );
}

/** A field for the name of a user or a workspace, which must not be blank. */
export function NameField(props: FieldProps) {
  return <Field name="name" pattern=".*\S.*" maxLength={100} {...props} />;
}

interface ClashProps<Name> {
  draft: { clashes: string[]; keepTyped(field: Name): void; takeCurrent(field: Name): void };
  field: Name;
  /** The value that the row has now, as the user should read it. */
  now: ReactNode;
}

/** Asks which version to keep. It blames nobody, because the newer one may be the user's own. */
export function Clash<Name extends string>({ draft, field, now }: ClashProps<Name>) {
  if (!draft.clashes.includes(field)) return null;
  return (
    <p role="alert" className="wrapping">
      <span>In the meantime, this has become {now || now === 0 ? <q>{now}</q> : 'empty'}.</span>
      <button type="button" onClick={() => draft.takeCurrent(field)}>
        Replace my typing
      </button>
      <button type="button" onClick={() => draft.keepTyped(field)}>
        Keep my typing
      </button>
    </p>
  );
}

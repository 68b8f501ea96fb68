/** The building blocks of the small screens: cards, forms and fields. */
import { useState, type ComponentProps, type ReactNode, type SubmitEvent } from 'react';
import { errorInWords } from './reasons.ts';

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
  isDisabled?: boolean;
  /** An inline form fits on one line. */
  isInline?: boolean;
  /** If it throws, the form shows the message and keeps what the user has typed. */
  onSubmit: (form: FormData) => unknown;
  children?: ReactNode;
}

export function Form({ button, isDangerous, isDisabled, isInline, onSubmit, children }: FormProps) {
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState('');

  async function submit(event: SubmitEvent<HTMLFormElement>) {
    event.preventDefault();
    const form = event.currentTarget;
    setProblem('');
    setBusy(true);
    try {
      await onSubmit(new FormData(form));
    } catch (error) {
      setProblem(errorInWords(error));
    } finally {
      setBusy(false);
    }
  }

  return (
    <form onSubmit={submit} className={isInline ? 'row wrapping' : ''}>
      {children}
      {problem && <p role="alert">{problem}</p>}
      <button className={isDangerous ? 'danger' : 'primary'} disabled={isBusy || isDisabled}>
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

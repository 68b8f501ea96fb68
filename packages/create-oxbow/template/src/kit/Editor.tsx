/** The card around a form that `openForm` has opened, and the inputs for a draft's fields. */
import type { ComponentProps, ReactNode } from 'react';
import { Field, Form } from './Form.tsx';
import { listLink } from './forms.ts';

interface EditorProps {
  team: { id: string };
  title: string;
  button: string;
  isReadOnly: boolean;
  /** The form closes unless this throws. */
  onSubmit: () => void;
  children: ReactNode;
}

export function Editor({ team, title, button, isReadOnly, onSubmit, children }: EditorProps) {
  function submit() {
    onSubmit();
    location.replace(listLink(team));
  }

  return (
    <section className="card editor">
      <h2>{title}</h2>
      {isReadOnly && <p role="alert">You can only read this workspace.</p>}
      <fieldset disabled={isReadOnly}>
        <Form button={button} onSubmit={submit}>
          {children}
        </Form>
      </fieldset>
      <a className="link" href={listLink(team)}>
        Cancel
      </a>
    </section>
  );
}

type NumberFieldProps = Omit<ComponentProps<typeof Field>, 'value'> & {
  value: number | null;
  onValue: (value: number | null) => void;
};

export function NumberField({ value, onValue, ...field }: NumberFieldProps) {
  return (
    <Field
      type="number"
      value={value ?? ''}
      onChange={({ target }) => onValue(target.value === '' ? null : target.valueAsNumber)}
      {...field}
    />
  );
}

interface ChoicesProps<Option> {
  label: string;
  options: readonly Option[];
  value: readonly Option[] | null;
  onValue: (value: Option[]) => void;
}

/** The list keeps the order of `options`, because a list in another order counts as changed. */
export function Choices<Option extends string>(props: ChoicesProps<Option>) {
  const { label, options, value, onValue } = props;
  const has = (option: Option) => value?.includes(option) ?? false;
  const toggle = (toggled: Option) =>
    onValue(options.filter((option) => (option === toggled ? !has(option) : has(option))));
  return (
    <fieldset className="choices">
      <legend>{label}</legend>
      {options.map((option) => (
        <label key={option}>
          <input type="checkbox" checked={has(option)} onChange={() => toggle(option)} /> {option}
        </label>
      ))}
    </fieldset>
  );
}

interface ClashProps<Name> {
  draft: {
    clashes: readonly string[];
    refused: readonly string[];
    keepTyped(field: Name): void;
    takeCurrent(field: Name): void;
  };
  field: Name;
  /** The value that the row has now, as the user should read it. */
  now: ReactNode;
}

/**
 * Asks which version to keep, or marks typing that an earlier, refused change has put into the
 * field. It blames nobody, because the newer version may be the user's own.
 */
export function Clash<Name extends string>({ draft, field, now }: ClashProps<Name>) {
  const current = now || now === 0 ? <q>{now}</q> : 'empty';
  if (draft.refused.includes(field)) {
    return (
      <p role="alert" className="wrapping">
        <span>You entered this in a change that was refused. Right now, it is {current}.</span>
        <button type="button" onClick={() => draft.takeCurrent(field)}>
          Drop my earlier typing
        </button>
      </p>
    );
  }
  if (!draft.clashes.includes(field)) return null;
  return (
    <p role="alert" className="wrapping">
      <span>In the meantime, this has become {current}.</span>
      <button type="button" onClick={() => draft.takeCurrent(field)}>
        Replace my typing
      </button>
      <button type="button" onClick={() => draft.keepTyped(field)}>
        Keep my typing
      </button>
    </p>
  );
}

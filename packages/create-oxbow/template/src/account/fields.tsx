import { Field } from '../kit/Form.tsx';

/** Pass `fixed` to show an address that the user cannot change. */
export function EmailField({ fixed }: { fixed?: string }) {
  return (
    <Field
      label="Email"
      name="email"
      type="email"
      autoComplete="username"
      defaultValue={fixed}
      readOnly={fixed !== undefined}
    />
  );
}

export function PasswordField({ isNew = false }: { isNew?: boolean }) {
  return (
    <Field
      label="Password"
      name="password"
      type="password"
      minLength={8}
      autoComplete={isNew ? 'new-password' : 'current-password'}
    />
  );
}

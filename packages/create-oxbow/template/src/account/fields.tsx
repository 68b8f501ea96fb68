import { Field } from '../frame/Form.tsx';

/** With `fixed`, the user cannot change the address. */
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

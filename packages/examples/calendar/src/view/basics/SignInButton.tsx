/** Leaves the page for the sign-in provider, which sends the user back to the same days. */
import { signInLink } from '../../session/account.js';

export interface SignInButtonProps {
  readonly children: string;
  /** True makes the provider ask who the user is, even if it remembers somebody. */
  readonly isFresh?: boolean;
}

export function SignInButton({ children, isFresh = false }: SignInButtonProps) {
  return (
    <button
      type="button"
      className="primary"
      onClick={() => location.assign(signInLink(isFresh))}
      data-testid="sign-in"
    >
      {children}
    </button>
  );
}

export interface User {
  /** The ID never changes. Mutations see it as `tx.user`. */
  id: string;
  /** Use the name only for display, because two users can choose the same name. */
  name: string;
  email: string;
  /** Lets the user create the account again if it gets lost. See server/lost-accounts.ts. */
  proof?: string;
  /** True for a visitor without an account, whose work stays on this device. */
  isGuest?: boolean;
}

import type { Space, User } from './session.ts';

/** What the screen in List.tsx gets from the app around it. */
export interface ScreenProps {
  /** The space with the app's rows of the chosen workspace. */
  team: Space;
  user: User;
  /** Returns the name of the member with this id. */
  nameOf: (id: string) => string;
}

import type { Space, User } from './session.ts';

/** The props that the rest of the app passes to the screen in List.tsx. */
export interface ScreenProps {
  /** The space that holds the data of the selected workspace. */
  team: Space;
  user: User;
  members: readonly { user: string; name: string }[];
  /** Returns the name of the member with this ID. */
  nameOf: (id: string) => string;
}

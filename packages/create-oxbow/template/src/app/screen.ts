import type { Space as SpaceOf } from '@oxbow/sdk';
import type { User } from '../kit/user.ts';
import type app from './app.ts';

export type Space = SpaceOf<typeof app>;

/** The props that the rest of the app passes to the screen in List.tsx. */
export interface ScreenProps {
  /** The space that holds the data of the selected workspace. */
  team: Space;
  user: User;
  members: readonly { user: string; name: string }[];
  /** Returns the name of the member with this ID. */
  nameOf: (id: string) => string;
  /** The server enforces the roles. Use these two only to hide what it would reject. */
  isAdmin: boolean;
  isReadOnly: boolean;
}

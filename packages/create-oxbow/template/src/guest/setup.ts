/** Tells the rest of the app about guests, so that it doesn't have to import this folder. */
import { rememberedUser, setTrial, type User } from '../account/session.ts';
import { restart } from '../kit/hash.ts';
import { deleteFormerGuest, endGuest, GUEST_KEY } from './guest.ts';
import { guestHeaders, guestUser, hasGuestWork } from './guest.ts';

/** Call it once, when the page starts. If nobody is signed in, it returns this browser's guest. */
export function orGuest(signedIn: User | null): User | null {
  setTrial({ signUpHeaders: guestHeaders, hasWork: hasGuestWork, end: endGuest });
  // Follow another tab in which a guest starts or leaves.
  addEventListener('storage', ({ key }) => {
    if (key === GUEST_KEY && rememberedUser() === null) restart();
  });
  const user = signedIn ?? guestUser();
  deleteFormerGuest(user).catch(reportError);
  return user;
}

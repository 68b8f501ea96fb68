/** Tells the screens who makes bookings final, so that their texts can name it. */
import { createContext, useContext } from 'react';
import type { Decider } from '../../session/session.js';

export const DeciderContext = createContext<Decider>('server');

export const useDecider = (): Decider => useContext(DeciderContext);

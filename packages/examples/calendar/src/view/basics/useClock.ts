/** The `Clock` of the chosen time zone. Every component that shows a time gets it here. */
import { createContext, useContext } from 'react';
import { Clock } from '../../time/clock.js';
import { deviceZone } from '../../stores/shown-zone.js';

export const ClockContext = createContext<Clock>(new Clock(deviceZone()));

export const useClock = (): Clock => useContext(ClockContext);

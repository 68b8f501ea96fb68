/** The file that Ann has imported into each of the stored calendars: three Tuesdays at two. */
export const COURSE = [
  'BEGIN:VCALENDAR', 'BEGIN:VEVENT', 'UID:course', 'SUMMARY:course', 'LOCATION:Harbour', 'DTSTART:20310513T140000Z',
  'DURATION:PT1H', 'RRULE:FREQ=WEEKLY;COUNT=3', 'END:VEVENT', 'END:VCALENDAR',
].join('\r\n');

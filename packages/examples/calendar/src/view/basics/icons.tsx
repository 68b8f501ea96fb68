/** The icons of the app: 20 units wide, in the colour of the text around them. */
const PATHS = {
  plus: 'M10 4v12M4 10h12',
  left: 'M12 5l-5 5 5 5',
  right: 'M8 5l5 5-5 5',
  up: 'M5 12l5-5 5 5',
  down: 'M5 8l5 5 5-5',
  close: 'M5 5l10 10M15 5L5 15',
  menu: 'M3 6h14M3 10h14M3 14h14',
  bell: 'M10 3a4.5 4.5 0 0 0-4.5 4.5c0 4-1.5 5-1.5 6h12c0-1-1.5-2-1.5-6A4.5 4.5 0 0 0 10 3M8.5 16.5a1.6 1.6 0 0 0 3 0',
  cloud: 'M6 15.5a3.5 3.5 0 0 1-.3-7 4.5 4.5 0 0 1 8.7.6 3.2 3.2 0 0 1-.4 6.4z',
  offline:
    'M6 15.5a3.5 3.5 0 0 1-.3-7c.3-1 1-2 2-2.6M9.500 5a4.500 4.500 0 0 1 4.900 4.100 3.200 3.200 0 0 1 1.800 5M3.500 3.500l13 13',
  moved: 'M4 7h9M10 3.500L13.500 7 10 10.500M16 13H7M10 9.500',
  refused: 'M10 3a7 7 0 1 1 0 14 7 7 0 0 1 0-14M5.500 5.500l9 9',
  cancelled: 'M10 3a7 7 0 1 1 0 14 7 7 0 0 1 0-14M7.500 7.500l5 5M12.500 7.500l-5 5',
  invited: 'M3 5h14v10H3zM3.500 5.500L10 11l6.500-5.500',
  agenda: 'M4 5.500h.5M8 5.500h8M4 10h.5M8 10h8M4 14.500h.5M8 14.500h5',
  check: 'M4.500 10.500l3.500 3.500 7.500-8',
  search: 'M9 3.500a5.500 5.500 0 1 1 0 11 5.500 5.500 0 0 1 0-11M13 13l4 4',
  scan: 'M3 7V3h4M13 3h4v4M17 13v4h-4M7 17H3v-4M6 10h8',
  room: 'M10 17.500s5.500-5 5.500-9.300a5.500 5.500 0 0 0-11 0c0 4.300 5.500 9.300 5.500 9.300M10 6.500a1.700 1.700 0 1 1 0 3.400 1.700 1.700 0 0 1 0-3.400',
  person: 'M10 3.500a3 3 0 1 1 0 6 3 3 0 0 1 0-6M4 16.500c.5-2.700 2.800-4 6-4s5.500 1.300 6 4',
  lock: 'M5 9h10v7.500H5zM7 9V6.500a3 3 0 0 1 6 0V9',
  notes: 'M4 5.500h12M4 10h12M4 14.500h7',
  clock: 'M10 3a7 7 0 1 1 0 14 7 7 0 0 1 0-14M10 6v4.200l2.800 1.800',
} as const;

export function Icon({ name }: { readonly name: keyof typeof PATHS }) {
  return (
    <svg className="icon" viewBox="0 0 20 20" aria-hidden="true" focusable="false">
      <path d={PATHS[name]} />
    </svg>
  );
}

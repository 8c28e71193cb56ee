// Line icons on a grid of 20 by 20.
import { html } from '../view.js';

const CIRCLE = 'M10 2.5a7.5 7.5 0 1 0 0 15a7.5 7.5 0 0 0 0-15';

const PATHS = {
  overview: 'M2 10h4l2.5-6l3 12l2.5-6h4',
  topics: 'M3 5h14M3 10h10M3 15h14',
  groups: 'M8 3a3 3 0 1 0 0 6a3 3 0 0 0 0-6M2 17c0-6 12-6 12 0M14 4c2 1 2 4 0 5M16 13c1 1 2 2 2 4',
  queues: 'M3 11l2-7h10l2 7v5H3zM3 11h4l1 2h4l1-2h4',
  exchanges: 'M2 10h5l4-5h6M7 10l4 5h6M15 3l2 2l-2 2M15 13l2 2l-2 2',
  policies: 'M3 6h14M3 14h14M7 3v6M13 11v6',
  schemas: 'M7 3C3 3 7 10 3 10c4 0 0 7 4 7M13 3c4 0 0 7 4 7c-4 0 0 7-4 7',
  clients: 'M7 2v4M13 2v4M5 6h10v3a5 5 0 0 1-10 0zM10 14v4',
  transactions: 'M3 7h13M13 4l3 3l-3 3M17 14H4M7 11l-3 3l3 3',
  brokers: 'M3 3h14v6H3zM3 11h14v6H3zM6 6h1M6 14h1',
  backup: 'M3 4h14v4H3zM4.5 8v8h11V8M8 11h4',
  mirrors: 'M10 2v16M7 5L2 15h5zM13 5l5 10h-5z',
  quotas: 'M4 16a7.5 7.5 0 1 1 12 0M10 12l3-4',
  access: 'M4 9h12v8H4zM7 9V6a3 3 0 0 1 6 0v3',
  search: 'M9 3a6 6 0 1 0 0 12a6 6 0 0 0 0-12M13.5 13.5L17 17',
  theme: 'M17 12A7.5 7.5 0 1 1 8 3a6.5 6.5 0 0 0 9 9',
  copy: 'M7 7h10v10H7zM13 4V3H3v10h1',
  expand: 'M8 5l5 5l-5 5',
  good: `${CIRCLE}M7 10l2 2.5l4-5`,
  warn: 'M10 3l8 14H2zM10 8v4M10 14.5v.1',
  bad: `${CIRCLE}M10 6v5M10 13.5v.1`,
};

/** @typedef {keyof typeof PATHS} Icon */

/** @param {Icon} name */
export const icon = (name) => html`<svg class="icon" viewBox="0 0 20 20" aria-hidden="true"><path d=${PATHS[name]}></path></svg>`;

/**
 * The meaning of each colour, in the chaos report and on the dashboards. Grafana takes the name, and picks a shade for
 * its theme. The report takes the shade for a light or a dark page.
 */
export const COLOURS = {
  well: { name: "green", light: "#14753c", dark: "#5fd68d" },
  /** Something needs a look, but clients are served. */
  warning: { name: "yellow", light: "#8a5a00", dark: "#f2c04d" },
  /** One member or link is down. The other members may still serve all clients. */
  down: { name: "orange", light: "#f6b97e", dark: "#c9772f" },
  failure: { name: "red", light: "#c0262d", dark: "#ff8a8a" },
  leader: { name: "blue", light: "#2458d3", dark: "#7ea6ff" },
  /** Healthy but not in charge, such as a follower. */
  passive: { name: "#6b7380", light: "#e4e8ee", dark: "#3a414d" },
  /** A measurement, which is neither good nor bad. */
  measure: { name: "#3cb4ae", light: "#17807e", dark: "#55cfc9" },
} as const;

export type Meaning = keyof typeof COLOURS;

// Time series charts, drawn by uPlot. The library is loaded only after the rest of the page has rendered.

import { time, timestamp } from '../lib/format.js';
import { html, load, useEffect, useRef, useState } from '../lib/html.js';

const HEIGHT = 150;
const SPAN_MS_MIN = 60_000;
const DARK = matchMedia('(prefers-color-scheme: dark)');

let library;

function options(element, lines, format, point) {
  const colour =
    (name, alpha = '') =>
    () =>
      getComputedStyle(element).getPropertyValue(name).trim() + alpha;
  const axis = { stroke: colour('--muted'), font: `11px ${getComputedStyle(element).fontFamily}`, ticks: { show: false } };
  const clock = (_, ticks, _axis, _space, stepMs) => ticks.map(ms => timestamp(ms).slice(11, stepMs < 60_000 ? 19 : 16));
  return {
    width: element.clientWidth,
    height: HEIGHT,
    ms: 1,
    legend: { show: false },
    cursor: { y: false, drag: { x: false } },
    hooks: { setCursor: [plot => point(plot.cursor.idx)] },
    scales: {
      x: { range: plot => [plot.data[0][0], Math.max(plot.data[0][0] + SPAN_MS_MIN, plot.data[0].at(-1))] },
      y: { range: (_, _min, max) => [0, max ? max * 1.15 : 3] },
    },
    axes: [
      { ...axis, size: 24, space: 90, grid: { show: false }, values: clock },
      { ...axis, size: 62, space: 30, grid: { stroke: colour('--line'), width: 1 }, values: (_, ticks) => ticks.map(format) },
    ],
    series: [
      {},
      ...lines.map((_, i) => ({ stroke: colour(`--line-${i}`), fill: colour(`--line-${i}`, '14'), width: 1.5, points: { show: false } })),
    ],
  };
}

/** @param {{title: string, times: number[], lines: [label: string, values: number[]][], format: (value: number) => string}} properties */
export function Plot({ title, times, lines, format }) {
  const element = useRef();
  const [plot, setPlot] = useState();
  const [hoveredIndex, setHoveredIndex] = useState(null);
  const hasLines = times.length > 1;
  const data = [times, ...lines.map(([, values]) => values)];
  useEffect(() => {
    if (!hasLines) return undefined;
    let chart;
    const redraw = () => element.current && chart?.setSize({ width: element.current.clientWidth, height: HEIGHT });
    const sizes = new ResizeObserver(redraw);
    library ??= Promise.all([
      load('script', { src: 'vendor/uPlot.iife.min.js' }),
      load('link', { rel: 'stylesheet', href: 'vendor/uPlot.min.css' }),
    ]);
    library.then(() => {
      if (!element.current) return;
      chart = new uPlot(options(element.current, lines, format, setHoveredIndex), data, element.current);
      setPlot(chart);
    });
    sizes.observe(element.current);
    DARK.addEventListener('change', redraw);
    return () => {
      sizes.disconnect();
      DARK.removeEventListener('change', redraw);
      chart?.destroy();
      setPlot(undefined);
    };
  }, [hasLines]);
  useEffect(() => void (hasLines && plot?.setData(data)), [plot, times.at(-1)]);
  return html`
    <figure class="card plot">
      <figcaption>
        <b>${title}</b>
        ${times[hoveredIndex] && html`<span class="muted">${time(times[hoveredIndex])}</span>`}
        ${lines.map(([label, values], i) => html`<span class="legend line-${i}">${label} ${format(values.at(hoveredIndex ?? -1))}</span>`)}
      </figcaption>
      <div ref=${element} aria-hidden="true"></div>
    </figure>`;
}

#!/usr/bin/env python3
"""Plots results for the documentation. Requires matplotlib.

    bench/plot.py ratios OUTPUT.svg RESULTS.jsonl...   the ratio of Milena's CPU time to Kafka's in every workload
    bench/plot.py passes OUTPUT.svg RESULTS.jsonl      each pass of a cluster benchmark
"""
import json
import sys

import matplotlib.pyplot as plt
from matplotlib.ticker import NullFormatter, StrMethodFormatter

sys.dont_write_bytecode = True

from report import Results

SIDES = {'milena': ('Milena', '#0b6bcb'), 'kafka': ('Kafka 4.4', '#8a8f98')}
PANELS = [  # workload, figure, divisor, title, scale
    ('1k-6p-all', 'cpu_s_per_gb', 1, 'Broker CPU seconds per GB\n(lower is better)', 'linear'),
    ('1k-6p-all', 'records_per_s', 1, 'Records per second\n(higher is better)', 'linear'),
    ('paced-5k/s-1k-6p-all', 'ack_p99_us', 1000, 'p99 at 5,000 records/s, ms\n(lower is better, log scale)', 'log'),
]


def cpu_ratios(paths):
    """Yields the ratio, workload and configuration of each comparison. Files of the same configuration are combined."""
    configurations = {}
    for path in paths:
        results = Results([path])
        if 'kafka' not in results.sides:
            sys.exit('%s compares Milena with itself: omit this file' % path)
        nodes = results.header['nodes']
        label = ('%d nodes' % nodes if nodes > 1 else '1 node') + (', secured' if results.header['secure'] else '')
        configurations.setdefault(label, []).append(path)
    for label, own in configurations.items():
        results = Results(own)
        yield from ((ratio, name, label) for name in results.names() if (ratio := results.cpu_ratio(name, 'kafka')))


def plot_ratios(paths):
    bars = sorted(cpu_ratios(paths))
    if not bars:
        sys.exit('no workload in these files has results for both Milena and Kafka')
    canvas, panel = plt.subplots(figsize=(9, 1.2 + 0.19 * len(bars)), layout='constrained')
    for label in sorted({label for _, _, label in bars}):
        own = {row: ratio for row, (ratio, _, configuration) in enumerate(bars) if configuration == label}
        panel.bar_label(panel.barh(list(own), list(own.values()), label=label), fmt='%.2f', padding=3)
    panel.axvline(1, label=SIDES['kafka'][0], color=SIDES['kafka'][1])
    panel.set_yticks(range(len(bars)), [name for _, name, _ in bars])
    panel.set(xlabel="Milena's broker CPU time divided by Kafka's (lower is better)", ylim=(-0.7, len(bars) - 0.3))
    panel.legend(frameon=False, loc='lower center', bbox_to_anchor=(0.5, 1), ncol=5)
    return canvas


def plot_passes(results_path):
    with open(results_path) as file:
        lines = [line for line in map(json.loads, file) if line['kind'] == 'workload']
    canvas, panels = plt.subplots(1, len(PANELS), figsize=(9, 2.8), layout='constrained')
    for panel, (workload, figure, divisor, title, scale) in zip(panels, PANELS):
        for side, (label, color) in SIDES.items():
            values = {line['pass']: line[figure] / divisor for line in lines if (line['workload'], line['side']) == (workload, side)}
            panel.plot(list(values), list(values.values()), marker='o', color=color, label=label)
        panel.set(title=title, xlabel='Pass since startup', xticks=sorted({line['pass'] for line in lines}), yscale=scale)
        panel.yaxis.set_major_formatter(StrMethodFormatter('{x:,.0f}'))
        panel.yaxis.set_minor_formatter(NullFormatter())
        if scale == 'linear':
            panel.set_ylim(bottom=0)
    panels[0].legend(frameon=False)
    return canvas


if __name__ == '__main__':
    plt.rcParams.update({'svg.fonttype': 'none', 'svg.hashsalt': 'milena', 'font.size': 9, 'axes.spines.top': False, 'axes.spines.right': False})
    match sys.argv[1:]:
        case 'ratios', output, *inputs if inputs:
            plot_ratios(inputs).savefig(output, metadata={'Date': None})
        case 'passes', output, path:
            plot_passes(path).savefig(output, metadata={'Date': None})
        case _:
            sys.exit(__doc__)

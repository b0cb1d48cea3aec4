#!/usr/bin/env python3
"""Plots each pass of a cluster benchmark, for docs/README.md. Requires matplotlib.

    bench/plot.py RESULTS.jsonl OUTPUT.svg
"""
import json
import sys

import matplotlib.pyplot as plt
from matplotlib.ticker import NullFormatter, StrMethodFormatter

SIDES = {'milena': ('Milena', '#0b6bcb'), 'kafka': ('Kafka 4.4', '#8a8f98')}
PANELS = [  # workload, figure, divisor, title, scale
    ('1k-6p-all', 'cpu_s_per_gb', 1, 'Broker CPU seconds per GB\n(lower is better)', 'linear'),
    ('1k-6p-all', 'records_per_s', 1, 'Records per second\n(higher is better)', 'linear'),
    ('paced-5k/s-1k-6p-all', 'ack_p99_us', 1000, 'p99 at 5,000 records/s, ms\n(lower is better, log scale)', 'log'),
]


def plot(results_path, output_path):
    with open(results_path) as file:
        lines = [line for line in map(json.loads, file) if line['kind'] == 'workload']
    plt.rcParams.update({'svg.fonttype': 'none', 'svg.hashsalt': 'milena', 'font.size': 9, 'axes.spines.top': False, 'axes.spines.right': False})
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
    canvas.savefig(output_path, metadata={'Date': None})


if __name__ == '__main__':
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    plot(*sys.argv[1:])

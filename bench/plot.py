#!/usr/bin/env python3
"""Plots results for the documentation. Requires matplotlib.

    bench/plot.py ratios OUTPUT.svg PAGE.md            the table of CPU ratios on the performance page
    bench/plot.py passes OUTPUT.svg RESULTS.jsonl      each pass of a cluster benchmark
"""
import json
import re
import sys

import matplotlib.pyplot as plt
from matplotlib.ticker import NullFormatter, StrMethodFormatter

SIDES = {'milena': ('Milena', '#0b6bcb'), 'kafka': ('Kafka 4.4', '#8a8f98')}
PANELS = [  # workload, figure, divisor, title, scale
    ('1k-6p-all', 'cpu_s_per_gb', 1, 'Broker CPU seconds per GB\n(lower is better)', 'linear'),
    ('1k-6p-all', 'records_per_s', 1, 'Records per second\n(higher is better)', 'linear'),
    ('paced-5k/s-1k-6p-all', 'ack_p99_us', 1000, 'p99 at 5,000 records/s, ms\n(lower is better, log scale)', 'log'),
]


def cpu_ratios(page_path):
    """Yields the highest and the lowest ratio, the workload and the cluster size of each cell in the page's table of CPU ratios."""
    with open(page_path) as page:
        rows = re.search(r'(?m)(^\|.*\n)+', page.read().partition('## Broker CPU')[2]).group().splitlines()
    for row in rows[2:]:
        name, one, three, *_ = (cell.strip() for cell in row.split('|')[1:])
        for label, cell in ('One node', one), ('Three secured nodes', three):
            if ratios := [float(number) for number in re.findall(r'\d\.\d+', cell)]:
                yield max(ratios), min(ratios), name, label


def plot_ratios(page_path):
    bars = sorted(cpu_ratios(page_path))
    canvas, panel = plt.subplots(figsize=(9, 1.2 + 0.19 * len(bars)), layout='constrained')
    for label in sorted({bar[-1] for bar in bars}):
        own = {row: bar for row, bar in enumerate(bars) if bar[-1] == label}
        texts = ['%.2f' % high if low == high else '%.2f to %.2f' % (low, high) for high, low, *_ in own.values()]
        panel.bar_label(panel.barh(list(own), [bar[0] for bar in own.values()], label=label), texts, padding=3)
    panel.axvline(1, label=SIDES['kafka'][0], color=SIDES['kafka'][1])
    panel.set_yticks(range(len(bars)), [name for _, _, name, _ in bars])
    panel.set(xlabel="Milena's broker CPU time divided by Kafka's (lower is better)", ylim=(-0.7, len(bars) - 0.3), xlim=(0, 1.15 * bars[-1][0]))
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
        case 'ratios', output, path:
            plot_ratios(path).savefig(output, metadata={'Date': None})
        case 'passes', output, path:
            plot_passes(path).savefig(output, metadata={'Date': None})
        case _:
            sys.exit(__doc__)

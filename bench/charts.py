# SPDX-License-Identifier: GPL-2.0-only
"""Bar charts of durations, as SVG."""

import statistics

WIDTH, LEFT, RIGHT = 960, 330, 70
TOP, ROW, GAP = 44, 24, 14
COLORS = {'vcs': '#1a7f37', 'corosync': '#8a8f98'}
INK = '#1f2328'


def draw_medians(title, groups):
    """Draw a bar for each median and a dot for each run.

    groups is a list of lists of (label, stack, values).
    """
    longest = max(max(values) for group in groups for _, _, values in group)
    scale = (WIDTH - LEFT - RIGHT) / longest
    parts, y = [_render_text(14, 24, title, 'font-weight="bold"')], TOP
    for group in groups:
        for label, stack, values in group:
            parts += _render_row(y, scale, label, COLORS[stack], values)
            y += ROW
        y += GAP
    return _render_svg(parts, y)


def draw_recovery_steps(title, steps):
    """Draw (label, first, last) for each step.

    A pale bar shows the wait since the previous step. A dark bar spans the step, from its first to
    its last occurrence.
    """
    scale = (WIDTH - LEFT - 2 * RIGHT) / max(last for _, _, last in steps)
    parts, y, before = [_render_text(14, 24, title, 'font-weight="bold"')], TOP, 0
    for label, first, last in steps:
        parts.append(_render_text(LEFT - 10, y + ROW / 2 + 4, label, 'text-anchor="end"'))
        for begin, end, opacity in (min(before, first), first, 0.3), (first, last, 1):
            parts.append(f'<rect x="{LEFT + begin * scale:.1f}" y="{y + 4}" '
                         f'width="{max((end - begin) * scale, 2):.1f}" height="{ROW - 8}" '
                         f'fill="{COLORS["vcs"]}" opacity="{opacity}"/>')
        span = ' to '.join(dict.fromkeys((f'{first:.2f}', f'{last:.2f}')))
        parts.append(_render_text(LEFT + last * scale + 10, y + ROW / 2 + 4, f'{span} s'))
        y, before = y + ROW, first
    return _render_svg(parts, y + GAP)


def _render_svg(parts, y):
    return (f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {y}" '
            f'font-family="sans-serif" font-size="13" fill="{INK}">\n'
            '<rect width="100%" height="100%" rx="6" fill="#ffffff"/>\n'
            + '\n'.join(parts) + '\n</svg>\n')


def _render_row(y, scale, label, color, values):
    median, middle = statistics.median(values), y + ROW / 2
    yield _render_text(LEFT - 10, middle + 4, label, 'text-anchor="end"')
    yield (f'<rect x="{LEFT}" y="{y + 4}" width="{median * scale:.1f}" '
           f'height="{ROW - 8}" fill="{color}" opacity="0.45"/>')
    for value in values:
        yield (f'<circle cx="{LEFT + value * scale:.1f}" cy="{middle}" r="3.5" '
               f'fill="{color}"/>')
    yield _render_text(LEFT + max(values) * scale + 10, middle + 4, f'{median:.2f} s')


def _render_text(x, y, label, more=''):
    return f'<text x="{x:.1f}" y="{y}" {more}>{label}</text>'

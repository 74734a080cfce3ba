# SPDX-License-Identifier: GPL-2.0-only
"""An SVG timeline of a recovery, with one lane of writes for each node."""

from xml.etree import ElementTree as xml

WIDTH, LEFT, RIGHT = 960, 90, 30
LANE, TOP = 44, 56
ROW = 20
GREY, INK, GOOD, BAD = '#8a8f98', '#1f2328', '#1a7f37', '#cf222e'


class Picture:
    """A timeline from begin to end, which are in seconds relative to the lab time `zero`."""

    def __init__(self, zero, begin, end):
        self.zero = zero
        self.begin = begin
        self.end = end
        self.lanes = []

    def add_lane(self, name, write_times, failure_time=None):
        self.lanes.append((name, write_times, failure_time))

    def write(self, path, title, steps):
        """Write the picture to an SVG file. steps is a list of (description, time)."""
        height = TOP + LANE * len(self.lanes) + ROW * (len(steps) + 2)
        svg = xml.Element('svg', xmlns='http://www.w3.org/2000/svg',
                          viewBox=f'0 0 {WIDTH} {height}',
                          attrib={'font-family': 'sans-serif',
                                  'font-size': '13'})
        xml.SubElement(svg, 'rect', width='100%', height='100%', rx='6',
                       fill='#ffffff')
        _draw_text(svg, LEFT, 26, title, weight='bold')
        for number, lane in enumerate(self.lanes):
            self._draw_lane(svg, TOP + LANE * number, *lane)
        for number, (label, when) in enumerate(sorted(steps, key=lambda step: step[1])):
            self._draw_step(svg, number, when, label)
        xml.ElementTree(svg).write(path, encoding='utf-8')

    def _time_to_x(self, when):
        share = (when - self.zero - self.begin) / (self.end - self.begin)
        return round(LEFT + share * (WIDTH - LEFT - RIGHT), 1)

    def _draw_lane(self, svg, top, name, writes, failure):
        middle = top + LANE / 2
        last = self._time_to_x(failure) if failure else WIDTH - RIGHT
        _draw_text(svg, 14, middle + 5, name)
        _draw_line(svg, LEFT, middle, last, middle, GREY)
        for when in writes:
            if self.begin <= when - self.zero <= self.end:
                x = self._time_to_x(when)
                _draw_line(svg, x, middle - 9, x, middle + 9, GOOD, 2)
        if failure:
            for up in -8, 8:
                _draw_line(svg, last - 8, middle - up, last + 8, middle + up, BAD, 3)

    def _draw_step(self, svg, number, when, label):
        bottom = TOP + LANE * len(self.lanes) + ROW * (number + 1)
        x = self._time_to_x(when)
        _draw_line(svg, x, TOP - 8, x, bottom, GREY, dashed=True)
        # Each label is one row below the previous label, so that no earlier step's line crosses it.
        _draw_text(svg, x - 6, bottom + 4, f'{when - self.zero:.2f} s  {label}',
                   anchor='end')


def _draw_line(svg, x1, y1, x2, y2, color, width=1, dashed=False):
    more = {'stroke-dasharray': '2 3'} if dashed else {}
    xml.SubElement(svg, 'line', x1=str(x1), y1=str(y1), x2=str(x2), y2=str(y2),
                   stroke=color, attrib={'stroke-width': str(width), **more})


def _draw_text(svg, x, y, label, anchor='start', weight='normal'):
    element = xml.SubElement(svg, 'text', x=str(x), y=str(y), fill=INK,
                             attrib={'text-anchor': anchor,
                                     'font-weight': weight})
    element.text = label

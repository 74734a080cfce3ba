# SPDX-License-Identifier: GPL-2.0-only
"""Sphinx configuration of the manual; "make htmldocs" builds it.

The manual must build with Sphinx 5.3 (Debian 12) and 8.1 (Debian 13), without
network access.
"""

import pathlib
import re
import sys

DOCUMENTATION = pathlib.Path(__file__).resolve().parent
TOP = DOCUMENTATION.parent
sys.path.insert(0, str(DOCUMENTATION / 'sphinx'))

project = 'Virtual Cluster Switch'
version = release = re.search(r'VCS_VERSION "(.*)"',
                              (TOP / 'include/vcs_version.h').read_text())[1]

extensions = ['source_docs', 'sphinx.ext.autosectionlabel', 'sphinx.ext.graphviz']
autosectionlabel_prefix_document = True
graphviz_output_format = 'svg'

# Warn about references to undocumented functions, but not about types such as u32 in prototypes.
nitpicky = True
nitpick_ignore_regex = [('c:(identifier|type)', '.*')]

# Do not highlight literal blocks, which hold commands and configuration files. Disable smart
# quotes, which would turn the "--" of an option into a dash.
highlight_language = 'none'
smartquotes = False

html_theme = 'sphinx_rtd_theme'
html_theme_options = {'navigation_depth': 2, 'prev_next_buttons_location': 'both'}
html_title = f'{project} {version}'
html_static_path = ['sphinx/static']
html_css_files = ['manual.css']
html_show_copyright = False

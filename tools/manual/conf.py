"""Sphinx's settings for build_site.py."""

import os

project = 'Dohle'
root_doc = 'README'
extensions = ['myst_parser']
myst_heading_anchors = 4
smartquotes = False  # they would turn the hyphens of an option into a dash
html_theme = 'furo'
html_title = f'Dohle {os.environ["DOHLE_VERSION"]}'
html_show_copyright = False
html_copy_source = False

# The documentation site. `./dev site` builds it in build/site; `mkdocs serve` previews it.
site_name: Slotlab
site_description: A simulator and model checker for slot migration in Redis Cluster and Valkey
site_dir: build/site
strict: true
use_directory_urls: false

theme:
  name: material
  font: false  # The site loads nothing from other hosts.
  icon: {logo: material/graph-outline}
  features: [navigation.tabs]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Switch to light mode}

# pages.py expands each directory to the pages in it.
nav:
  - Home: index.md
  - Tutorial: tutorial
  - How-to guides: howto
  - Reference: reference
  - Internals: internals
  - Findings: findings.md
  - Further failures: campaign.md
  - Handover: handover.md

plugins: [search]
hooks: [docs/mkdocs/pages.py, docs/mkdocs/learn.py]
markdown_extensions:
  - md_in_html
  - pymdownx.superfences
  - toc: {permalink: true}
extra_css: [mkdocs/site.css]
extra:
  slotlab: !ENV [SLOTLAB, build/release/slotlab]  # writes the page with the levels

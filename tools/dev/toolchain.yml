# The build tools that Debian has only in older releases, as an environment for micromamba or conda: docs/BUILDING.md.
name: dohle
channels: [conda-forge]
dependencies:
  - cmake=4.4
  - nodejs=26
  - python=3.14

channels: [conda-forge]
dependencies:
  - python=3.11
  - rdkit
  - numba

# Builds and tests Slotlab without root:
#   conda env create -f environment.yml
#   conda run -n slotlab cmake --workflow --preset conda
# `./dev conda` does the same in build/, with micromamba, mamba or conda.
name: slotlab
channels:
  - conda-forge
  - nodefaults
dependencies:
  - gxx
  - cmake>=3.25
  - ninja
  - ccache
  - cli11
  - fmt
  - libboost-devel
  - libedit
  - nlohmann_json
  - openssl
  - xxhash
  - yaml-cpp
  # For the tests.
  - diff-cover
  - gcovr
  - git
  - gmock
  - gtest
  - pytest
  - rapidcheck
  - redis-py
  - redis-server

name: CI

on:
  push:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  verify:
    runs-on: ubuntu-24.04
    # On two slow cores, the longest part of a push takes 25 minutes. Further parts are split at 40.
    timeout-minutes: ${{ (github.event_name == 'push' || github.event_name == 'pull_request') && 40 || 60 }}
    strategy:
      fail-fast: false
      matrix:
        # The nightly run and manual runs have all parts of the full build.
        part: >-
          ${{ fromJSON((github.event_name == 'schedule' || github.event_name == 'workflow_dispatch')
          && '["fast", "computing", "slow", "integration", "browser", "seeds", "mutations", "unit", "applications", "arbiters", "outages", "bank", "hosts", "services", "upgrade", "vertx-5.0", "vertx-5.1", "newest", "timed"]'
          || '["fast", "computing", "slow", "integration", "browser"]') }}
    env:
      PART: ${{ matrix.part }}
      CHROMIUM: /usr/bin/google-chrome
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # The part "upgrade" builds the previous release.
          fetch-depth: 0
      - if: matrix.part == 'newest'
        uses: oracle-actions/setup-java@v1
        with:
          website: jdk.java.net
          release: latest
      - if: matrix.part == 'newest'
        run: echo "JAVA_NEWEST_HOME=$JAVA_HOME" >> "$GITHUB_ENV"
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          # The last one builds the project.
          java-version: |
            25
            17
      - uses: actions/setup-node@v5
        with:
          node-version: 20
      # .ci/run installs the Kubernetes API server with it.
      - uses: mamba-org/setup-micromamba@v2
      - name: Run the tests as root, which network namespaces need
        run: >-
          sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" "JAVA_25_HOME=$JAVA_HOME_25_X64" "CHROMIUM=$CHROMIUM"
          "JAVA_NEWEST_HOME=$JAVA_NEWEST_HOME"
          .ci/run "$PART"
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: test-reports-${{ matrix.part }}
          path: |
            target/test-times.txt
            target/*-reports
            target/lint/*-reports

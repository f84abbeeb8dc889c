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
    # The full run takes hours.
    timeout-minutes: 300
    env:
      # The nightly run and manual runs are full.
      SCOPE: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 'full' || '' }}
      CHROMIUM: /usr/bin/google-chrome
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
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
      - name: Run the tests as root, which network namespaces need
        run: >-
          sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" "JAVA_25_HOME=$JAVA_HOME_25_X64" "CHROMIUM=$CHROMIUM"
          .ci/run ${SCOPE:+"$SCOPE"}
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: test-reports
          path: |
            target/test-times.txt
            target/*-reports

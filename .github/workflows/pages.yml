# Publishes the manual and the lessons with GitHub Pages. docs/learn/README.md lists the settings that this needs.
name: pages

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: pages
  cancel-in-progress: false # A deployment that has begun should finish.

jobs:
  site:
    # Without the variable, each push would fail in a repository that has no Pages site.
    if: github.event_name == 'workflow_dispatch' || vars.PUBLISH_LESSONS == 'true'
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    container:
      image: debian:12 # CI checks the site with this version's MkDocs.
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: tools/install-packages build
      - run: make site
      - uses: actions/upload-pages-artifact@v5
        with:
          path: build/site

  deploy:
    needs: site
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write # Pages verifies which branch the deployment comes from.
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5

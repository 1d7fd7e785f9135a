# Publishes every package whose version is not in the registry yet. CONTRIBUTING.md describes the release process.
name: Publish

# Started by hand: GitHub creates no event for a push of more than three tags.
on:
  workflow_dispatch:
    inputs:
      first-release:
        description: No version of the packages is in the registry yet
        type: boolean
        default: false

permissions:
  contents: read

concurrency: publish

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  publish:
    needs: ci
    if: github.ref == 'refs/heads/main'
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: npm
    permissions:
      contents: read
      id-token: write # Signs the provenance statement.
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      - run: npm run build
      - run: npm config set "$(npm config get registry | sed 's/^https://'):_authToken" "$NPM_TOKEN"
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
      - run: npx nx release publish ${{ inputs.first-release && '--first-release' || '' }}
        env:
          NPM_CONFIG_PROVENANCE: true

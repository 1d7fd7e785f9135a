version: 2

updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: monthly
    # The ranges of the published packages stay as wide as they are.
    versioning-strategy: increase-if-necessary
    groups:
      production:
        dependency-type: production
      development:
        dependency-type: development
    ignore:
      # These follow the oldest supported Node and TypeScript, and the copy that the MCP SDK embeds.
      - dependency-name: '@types/node'
        update-types: ['version-update:semver-major']
      - dependency-name: '@tsd/typescript'
      - dependency-name: content-type

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ['*']
